name: Set up
description: Installs Node.js, the npm packages and the other tools.
inputs:
  tools:
    description: The arguments of `npm run tools`. An empty text installs all tools.
    default: ""
runs:
  using: composite
  steps:
    - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
      with: { node-version: 26 }
    # The runner's Go downloads the release that the modules require.
    - shell: bash
      run: echo GOTOOLCHAIN=go1.27.5+auto >> "$GITHUB_ENV"
    - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
      with: { init-shell: none }
    # A release must not use programs that another run has left in the cache.
    - if: github.ref_type != 'tag'
      uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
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
