name: Nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read

jobs:
  # Lists the suites, and fills the cache of the tools, so that the suites do not each compile them.
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    outputs:
      suites: ${{ steps.list.outputs.suites }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: ./.github/actions/setup
      - id: list
        run: echo "suites=$(npm run -s test:all -- --list)" >> "$GITHUB_OUTPUT"

  suite:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(needs.list.outputs.suites) }}
    runs-on: ubuntu-24.04
    # On two cores, `kubernetes` and `conformance` take up to two hours each, and any other suite under half an hour.
    timeout-minutes: ${{ contains(fromJSON('["kubernetes", "conformance"]'), matrix.suite) && 300 || 90 }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        # The tests of the update build the previous release from its commit.
        with: { persist-credentials: false, fetch-depth: 0 }
      - uses: ./.github/actions/setup
      # The long tests of the controller need an API server.
      - if: matrix.suite == 'controller'
        run: kind create cluster --image "$KIND_NODE_IMAGE"
      # Only root can mount disks, make networks and trace other processes. Git must then trust the runner's clone.
      - run: sudo git config --system safe.directory '*'
      - env:
          SUITE: ${{ matrix.suite }}
        run: >
          sudo env "PATH=$PATH" "HOME=$HOME" "SYNOD_WEBHOOK_HOST=$(hostname -I | cut -d ' ' -f 1)"
          SYNOD_USE_KUBECTL_CONTEXT=1 npm run test:all -- "$SUITE"
      - if: failure() && matrix.suite == 'conformance'
        uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        with: { name: conformance, path: ~/.cache/synod-conformance/logs, include-hidden-files: true }

  check:
    name: ${{ matrix.name }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - name: simulator
            command: npm run sim -- --minutes 60
          - name: time limits
            command: npm run bench -- --time-limits
          - name: stress
            command: npm run check stress -- --minutes 30
          - name: audit
            command: npm audit --omit=dev
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: ./.github/actions/setup
      - run: ${{ matrix.command }}

  # It uses the runner's Docker.
  minikube:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: ./.github/actions/setup
        with: { tools: helm kubectl minikube }
      - run: node test/docs/minikube-commands.ts > "$RUNNER_TEMP/readme.sh"
      - run: bash "$RUNNER_TEMP/readme.sh"
      - run: helm test synod

  # It runs `npm run demo`, with the runner's Docker and Chrome.
  grafana:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: ./.github/actions/setup
        with: { tools: helm kind kubectl }
      - run: node test/monitoring/grafana/main.ts
      - if: always()
        uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        with: { name: dashboards, path: .history/grafana, include-hidden-files: true }
