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
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      # The tests install packages, mount file systems and create network namespaces.
      - run: sudo --preserve-env env "PATH=$PATH" HOME=/root make test-k3s
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test-logs
          path: |
            out/test/*.log
            out/test/*.xml
          retention-days: 14
