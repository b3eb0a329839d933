# Dependabot does not see tools/install/table.ts, nor the base image in the Dockerfile.
# docs/contributing/releasing.md covers those.
version: 2
updates:
  - package-ecosystem: npm
    directories: [/, /site]
    schedule: { interval: weekly }
    # Registries withdraw most malicious versions within days.
    cooldown: { default-days: 7 }
    groups:
      production: { dependency-type: production, update-types: [minor, patch] }
      development: { dependency-type: development, update-types: [minor, patch] }
  - package-ecosystem: github-actions
    directories: [/, /.github/actions/setup]
    schedule: { interval: monthly }
    cooldown: { default-days: 7 }
    groups:
      actions: { patterns: ["*"] }
  - package-ecosystem: gomod
    directories: ["/bench/**/*", "/test/**/*", "/tools/**/*"]
    schedule: { interval: monthly }
    groups:
      go: { patterns: ["*"] }
