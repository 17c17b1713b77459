name: Soak

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    outputs:
      shards: ${{ steps.list.outputs.shards }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      - id: list
        run: |
          dotnet build tests/TestRunner -c Release -p:RunAnalyzers=false
          shards=$(tests/TestRunner/bin/Release/net11.0/TestRunner shards | jq -Rnc '[inputs]')
          echo "shards=$shards" >>"$GITHUB_OUTPUT"

  shard:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        shard: ${{ fromJSON(needs.list.outputs.shards) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # The tests install Debian packages, mount file systems and start Kubernetes in namespaces.
    container:
      image: debian:trixie
      options: --privileged --init --cgroupns=host --volume /var/tmp
    steps:
      - run: apt-get update && apt-get install -y bzip2 ca-certificates curl git libicu76 make
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          fetch-depth: 0 # The upgrade tests build the commit of the last release.
      - run: git config --global --add safe.directory "$PWD"
      - uses: ./.github/actions/tools
      - run: make soak SHARD="$SHARD"
        env:
          SHARD: ${{ matrix.shard }}
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.shard }}
          path: out/test
          retention-days: 14
