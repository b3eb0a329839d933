name: Set up
description: Installs Node.js, the npm packages and the other tools.
inputs:
  tools:
    description: The arguments of `npm run tools`. An empty text installs all tools.
    default: ""
runs:
  using: composite
  steps:
    - uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
      with: { node-version: 26 }
    # The runner's Go downloads the release that the modules require.
    - shell: bash
      run: echo GOTOOLCHAIN=go1.27.5+auto >> "$GITHUB_ENV"
    - uses: mamba-org/setup-micromamba@f457c30a868e4760d3a6fcea5f25dc655b8edf39 # v3.2.1
      with: { init-shell: none }
    # A release must not use programs that another run has left in the cache.
    - if: github.ref_type != 'tag'
      uses: actions/cache@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0
      with:
        path: ~/.cache/synod-tools
        key: tools-${{ runner.os }}-${{ runner.arch }}-${{ inputs.tools }}-${{ hashFiles('tools/install/*') }}
    - shell: bash
      env:
        TOOLS: ${{ inputs.tools }}
      run: |
        npm install --no-audit --no-fund
        npm run tools -- $TOOLS
        # The runner has other versions of some tools, so the pinned ones come first on PATH.
        npm run -s tools -- --env >> "$GITHUB_ENV"
