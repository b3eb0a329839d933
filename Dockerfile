# One image for members, the controller and backups.
#
#   docker build -t synod:dev .
#
# A second one takes the place of etcd's image.
#
#   docker build -t synod:dev-etcd --target etcd .
#
# The build needs BuildKit: install Docker's buildx plugin, or set DOCKER_BUILDKIT=1 for a Docker before 23.
#
# The lock file names the version and the checksum of every package. `npm install` takes exactly these versions, too.
#
# In a company's network, all of these are optional, and no secret gets into the image:
#
#   docker build -t synod:dev \
#     --build-arg NODE_IMAGE=registry.example.com/node:26-bookworm-slim \
#     --secret id=npmrc,src=$HOME/.npmrc \
#     --secret id=ca,src=company-ca.pem \
#     --secret id=apt-sources,src=debian.sources .

# The tag follows the fixes of Node.js 26. The tested release is 26.15.1, on a locally built stand-in for this image.
# To stay on it, set NODE_IMAGE=node:26.15.1-bookworm-slim.
ARG NODE_IMAGE=node:26-bookworm-slim

FROM ${NODE_IMAGE} AS compiled
WORKDIR /opt/synod
COPY package.json package-lock.json ./
RUN --mount=type=secret,id=npmrc,target=/root/.npmrc --mount=type=secret,id=ca,target=/run/secrets/ca \
  NODE_EXTRA_CA_CERTS=$(ls /run/secrets/ca 2>/dev/null) npm install --ignore-scripts --no-audit --no-fund
COPY tsconfig.json tsconfig.build.json ./
COPY src ./src
COPY docs/explanation/multi-paxos.md ./docs/explanation/
COPY docs/lessons ./docs/lessons
COPY docs/missions ./docs/missions
COPY docs/talk ./docs/talk
COPY docs/scenarios ./docs/scenarios
COPY tools ./tools
# Types are for people who build with the library; nobody does in a container.
RUN node tools/build.ts && rm -r dist/types dist/.sources

FROM ${NODE_IMAGE} AS installed
WORKDIR /opt/synod
COPY package.json package-lock.json ./
# The bundle contains most dependencies, so this stage installs only the others.
COPY tools/bundle/externals.ts /tmp/
RUN node -p 'JSON.stringify(require("/tmp/externals.ts").shippedManifest(require("./package.json")), null, 2)' > /tmp/shipped.json \
  && mv /tmp/shipped.json package.json
# No package of synod needs its install script. Two thirds of what is installed are types, source maps, tests and
# documentation, so these are deleted. Licenses stay.
RUN --mount=type=secret,id=npmrc,target=/root/.npmrc --mount=type=secret,id=ca,target=/run/secrets/ca \
  NODE_EXTRA_CA_CERTS=$(ls /run/secrets/ca 2>/dev/null) npm install --ignore-scripts --no-audit --no-fund \
  && find node_modules -type f \( -name '*.ts' -o -name '*.[cm]ts' -o -name '*.map' -o -iname '*.md' -o -name '*.bare' \) \
    ! -iname '*licen[cs]e*' ! -iname '*notice*' ! -iname 'copying*' -delete \
  && find node_modules -type d \( -name test -o -name tests -o -name benchmark -o -name benchmarks -o -name .github \) -prune -exec rm -r {} + \
  && rm -r node_modules/@types node_modules/.package-lock.json \
  && find node_modules -type d -empty -delete
COPY LICENSE ./
COPY bin ./bin
COPY --from=compiled /opt/synod/dist ./dist
# The help loads the code of all commands, which fills the compile cache. A portable one serves every user id.
RUN NODE_COMPILE_CACHE=.cache NODE_COMPILE_CACHE_PORTABLE=1 node dist/main.js --help > /dev/null
# COPY keeps the modes of the clone. Under a umask such as 027, only root could read its files.
RUN chmod -R u=rwX,go=rX . && chmod 755 bin/*

FROM ${NODE_IMAGE} AS synod
LABEL org.opencontainers.image.title="synod" \
  org.opencontainers.image.description="Paxos you can deploy: member, controller and command line" \
  org.opencontainers.image.licenses="Apache-2.0"
# A new named volume gets the owner and the mode of the directory that it is mounted on. Platforms that choose the user id,
# such as OpenShift, run it in group 0.
# tini reaps and passes signals on as process 1. Package managers have no business in a running member.
# The base image has no CAs, so apt gets those of Node.js for a mirror with HTTPS.
RUN --mount=type=secret,id=apt-sources,target=/etc/apt/sources.list.d/debian.sources --mount=type=secret,id=ca,target=/run/secrets/ca \
  NODE_EXTRA_CA_CERTS=$(ls /run/secrets/ca 2>/dev/null) node --use-system-ca -p 'tls.getCACertificates().join("\n")' > /tmp/ca.pem \
  && apt-get -o Acquire::https::CaInfo=/tmp/ca.pem update \
  && apt-get -o Acquire::https::CaInfo=/tmp/ca.pem install -y --no-install-recommends tini \
  && rm -rf /tmp/ca.pem /var/lib/apt/lists/* /var/cache/apt/* /var/cache/debconf/* /var/log/apt /var/log/dpkg.log \
    /usr/local/lib/node_modules /usr/local/bin/npm /usr/local/bin/npx /usr/local/bin/corepack /opt/yarn* /usr/local/bin/yarn* \
  && groupadd --gid 65532 synod \
  && useradd --uid 65532 --gid 65532 --no-create-home --home-dir /nonexistent --shell /usr/sbin/nologin synod \
  && install -d -o synod -g 0 -m 0775 /data /var/lib/synod \
  && ln -s /opt/synod/bin/synod.mjs /usr/local/bin/synod \
  && ln -s /opt/synod/bin/etcd.mjs /usr/local/bin/etcd
COPY --from=installed /opt/synod /opt/synod
# For `kubectl exec` and `docker exec`: commands ask the member in the same container. A member's pod can write
# only to its volume, which it has at /var/lib/synod.
ENV NODE_ENV=production SYNOD_ENDPOINT=http://localhost:7400 SYNOD_REVERT_DIR=/var/lib/synod/reverts
# Commands start sooner with the compile cache. It is code, so only root may write to it.
ENV NODE_COMPILE_CACHE=/opt/synod/.cache NODE_COMPILE_CACHE_PORTABLE=1
USER 65532:65532
WORKDIR /opt/synod
EXPOSE 7400
ENTRYPOINT ["/usr/bin/tini", "--", "synod"]
CMD ["--help"]

# Files that were written for etcd's image count on its user, its directory and its command. Their volumes and certificates
# belong to root, and their health checks run etcdctl. /bitnami/etcd is the volume of Bitnami's image.
FROM synod AS etcd
LABEL org.opencontainers.image.description="synod in the place of etcd's image"
USER 0:0
RUN --mount=type=secret,id=apt-sources,target=/etc/apt/sources.list.d/debian.sources --mount=type=secret,id=ca,target=/run/secrets/ca \
  NODE_EXTRA_CA_CERTS=$(ls /run/secrets/ca 2>/dev/null) node --use-system-ca -p 'tls.getCACertificates().join("\n")' > /tmp/ca.pem \
  && apt-get -o Acquire::https::CaInfo=/tmp/ca.pem update \
  && apt-get -o Acquire::https::CaInfo=/tmp/ca.pem install -y --no-install-recommends etcd-client \
  && rm -rf /tmp/ca.pem /var/lib/apt/lists/* /var/cache/apt/* /var/cache/debconf/* /var/log/apt /var/log/dpkg.log \
  && ln -s /usr/bin/etcdctl /usr/local/bin/etcdctl \
  && install -d -o synod -g 0 -m 0775 /var/lib/etcd /bitnami/etcd
ENV SYNOD_ENDPOINT=http://localhost:2380 SYNOD_REVERT_DIR=.synod/reverts
WORKDIR /var/lib/etcd
EXPOSE 2379 2380
ENTRYPOINT ["/usr/bin/tini", "--"]
CMD ["/usr/local/bin/etcd"]

# The last stage is the default.
FROM synod
