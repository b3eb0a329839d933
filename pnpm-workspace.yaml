# pnpm must be told about each install script. The `node` package fetches its binary by one, and bcrypt brings its own.
packages:
  - .
# pnpm 11 and later
allowBuilds:
  bcrypt: false
  node: true
# pnpm 10
onlyBuiltDependencies:
  - node
