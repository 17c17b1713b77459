name: Install tools
description: Installs micromamba, Node.js and exactly the .NET SDK in global.json, which the lock files depend on.

runs:
  using: composite
  steps:
    # A separate directory hides the runner's SDKs, which could be newer.
    - id: sdk
      shell: bash
      run: |
        echo "version=$(grep -oP '"version": "\K[^"]+' global.json)" >>"$GITHUB_OUTPUT"
        echo "DOTNET_INSTALL_DIR=$RUNNER_TEMP/dotnet" >>"$GITHUB_ENV"
    - uses: actions/setup-dotnet@v5
      with:
        dotnet-version: ${{ steps.sdk.outputs.version }}
    - uses: actions/setup-node@v6
      with:
        node-version: 26
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
