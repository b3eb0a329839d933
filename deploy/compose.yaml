# Three members on one machine. "Members in containers" in docs/how-to/run-members.md has the steps.
name: synod

x-peers: &peers --peers=a=a:7400,b=b:7400,c=c:7400
x-key: &key ./key:/key:ro,z
x-member: &member
  build: ..
  # Commands under `docker compose exec` get these too.
  environment: { SYNOD_KEY_DIR: /key, SYNOD_REVERT_DIR: /data/reverts }
  restart: unless-stopped
  # Without a limit, each member would plan with all of the machine's memory.
  mem_limit: 1g
  stop_grace_period: 30s
  healthcheck:
    test: [CMD, node, -e, "fetch('http://127.0.0.1:7400/readyz').then(({ ok }) => process.exit(ok ? 0 : 1))"]
    interval: 5s
    start_period: 60s

services:
  a:
    <<: *member
    command: [node, --name=a, --data=/data/member, *peers]
    volumes: ["data-a:/data", *key]
    ports: ["127.0.0.1:7400:7400"]
  b:
    <<: *member
    command: [node, --name=b, --data=/data/member, *peers]
    volumes: ["data-b:/data", *key]
    ports: ["127.0.0.1:7401:7400"]
  c:
    <<: *member
    command: [node, --name=c, --data=/data/member, *peers]
    volumes: ["data-c:/data", *key]
    ports: ["127.0.0.1:7402:7400"]
  # Runs `synod secure` in this directory. `docker compose up` does not start it.
  secure:
    build: ..
    profiles: [setup]
    entrypoint: [synod, secure]
    working_dir: /deploy
    volumes: [".:/deploy:z"]
    network_mode: none

# Compose takes a name of one letter for a drive of Windows.
volumes:
  data-a:
  data-b:
  data-c:
