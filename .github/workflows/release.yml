# docs/contributing/releasing.md explains the jobs. A run that you start by hand only builds.
name: Release
on:
  push:
    tags: ["v*"]
  workflow_dispatch:
permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        # The tests of the update build the previous release from its commit.
        with: { persist-credentials: false, fetch-depth: 0 }
      - uses: ./.github/actions/setup
        with: { tools: buildah helm syft }
      - run: npm test
      - run: npm run test:all -- --ci releases
      - run: sudo apt-get update && sudo apt-get install --yes qemu-user-static
      - run: npm run release -- --dry-run --arch amd64,arm64
        env:
          NPM_SCOPE: ${{ vars.NPM_SCOPE }}
      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        with: { name: release, path: .release, include-hidden-files: true, if-no-files-found: error }

  # Only this job may write, so it installs no npm package. The runner has skopeo and Helm.
  publish:
    if: github.event_name == 'push'
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      attestations: write
      contents: write
      id-token: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
        with: { node-version: 26 }
      - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
        with: { name: release, path: .release }
      - run: docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
      - run: npm run -s release -- --publish > digests.txt
        env:
          NPM_CONFIG_PROVENANCE: "true"
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with: { subject-checksums: digests.txt }
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with: { subject-checksums: .release/SHA256SUMS }
      - run: gh release create "$GITHUB_REF_NAME" .release/* --notes-file .release/NOTES.md --prerelease="$PRERELEASE"
        env:
          PRERELEASE: ${{ contains(github.ref_name, '-') }}

  # It logs in to no registry, so it gets only what everybody gets.
  install:
    needs: publish
    runs-on: ubuntu-24.04
    timeout-minutes: 50
    permissions:
      attestations: read
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: ./.github/actions/setup
        with: { tools: helm kind kubectl }
      - run: gh release download "$GITHUB_REF_NAME" --dir .release && npm run release -- --verify
        env:
          GH_TOKEN: ${{ github.token }}
      - run: kind create cluster --image "$KIND_NODE_IMAGE"
      - run: npm run release -- --install
