name: Test
on:
  pull_request:
  push:
    branches: [main]
permissions:
  contents: read
concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  quick:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04, macos-15]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
        with: { node-version: 26 }
      - run: npm install && npm test

  # Members do not run on Windows. The install must end, and what cannot work there must say so.
  windows:
    runs-on: windows-2025
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
        with: { node-version: 26 }
      - run: npm install
      - run: npx --no-install vitest run test/cli/windows.test.ts

  # The suites of .ci/run, with kind as their Kubernetes.
  suites:
    runs-on: ubuntu-24.04
    timeout-minutes: 75
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        # The tests of the update build the previous release from its commit.
        with: { persist-credentials: false, fetch-depth: 0 }
      - uses: ./.github/actions/setup
      # Only root can make networks and trace other processes. Git must then trust the runner's clone.
      - run: sudo git config --system safe.directory '*'
      - run: sudo env "PATH=$PATH" "HOME=$HOME" npm run test:all -- --ci
