name: Nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read

jobs:
  long:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: ./.github/actions/setup
      # The tests of the controller need an API server.
      - run: kind create cluster
      # Only root can mount disks, make networks and trace other processes. Git must then trust the runner's clone.
      - run: sudo git config --system safe.directory '*'
      - run: >
          sudo env "PATH=$(npm run -s tools -- --path)" "KUBECONFIG=$HOME/.kube/config" "SYNOD_WEBHOOK_HOST=$(hostname
          -I | cut -d ' ' -f 1)" SYNOD_USE_KUBECTL_CONTEXT=1 npm run test:long

  suite:
    name: ${{ matrix.name }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - name: kind
            command: SYNOD_E2E_CLUSTER=kind npm run test:e2e
          - name: simulator
            command: npm run sim -- --minutes 60
          - name: time limits
            command: npm run bench -- --time-limits
          - name: stress
            command: npm run stress -- --minutes 30
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: ./.github/actions/setup
      - run: ${{ matrix.command }}

  # This job has never run.
  conformance:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: ./.github/actions/setup
        with: { tools: go etcd etcdctl etcdutl }
      # Ubuntu keeps users from making the namespaces that the tests run in.
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: npm run conformance -- --jobs 2
      - if: failure()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with: { name: conformance, path: ~/.cache/synod-conformance/logs, include-hidden-files: true }

  # The runner has Docker, minikube, Helm and kubectl, like a reader of the README.
  minikube:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 26 }
      - run: node scripts/minikube-commands.ts > "$RUNNER_TEMP/readme.sh"
      - run: bash "$RUNNER_TEMP/readme.sh"
      - run: helm test synod

  # This job has never run. It uses the runner's Docker and Chrome.
  grafana:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: ./.github/actions/setup
        with: { tools: helm kind kubectl }
      - run: node scripts/grafana/main.ts
      - if: always()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with: { name: dashboards, path: .history/grafana, include-hidden-files: true }
