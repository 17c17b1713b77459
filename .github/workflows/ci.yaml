name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  lint:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      - run: make lint

  test:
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
      - run: git config --global --add safe.directory "$PWD"
      - uses: ./.github/actions/tools
      - run: make test test-integration ANALYZE=true
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: test-results
          path: out/test
          retention-days: 14

  k3s:
    runs-on: ubuntu-24.04
    timeout-minutes: 40
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      - run: sudo --preserve-env env "PATH=$PATH" HOME=/root make test-k3s
