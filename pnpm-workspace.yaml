# pnpm must be told about each install script. bcrypt needs none, because it brings its binaries.
allowBuilds:
  bcrypt: false
