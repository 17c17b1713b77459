# Builds, signs and drafts a release for a version tag. See RELEASING.md.
name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: read

concurrency:
  group: release-${{ github.ref }}

env:
  REGISTRY: ${{ vars.REGISTRY }}

defaults:
  run:
    shell: bash

jobs:
  test:
    uses: ./.github/workflows/ci.yaml

  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # A binary that is linked on the runner would need its newer glibc. The privileges are for buildah.
    container:
      image: buildpack-deps:bookworm
      options: --privileged
      env:
        STORAGE_DRIVER: vfs
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/tools
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: make release VERSION="${GITHUB_REF_NAME#v}" REGISTRY="${REGISTRY:?set the repository variable REGISTRY}"
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: out/release
          if-no-files-found: error
          retention-days: 7

  # The build job cannot run the binary that it cross-compiles.
  check-arm64:
    needs: build
    runs-on: ubuntu-24.04-arm
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v5
        with:
          name: release
          path: out/release
      - run: sudo make check-release VERSION="${GITHUB_REF_NAME#v}" ARCH=arm64

  # Only this job can write. It compiles nothing, so no build dependency runs with its token.
  publish:
    needs: [test, build, check-arm64]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    environment: release
    permissions:
      attestations: write
      contents: write
      id-token: write
      packages: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - uses: actions/download-artifact@v5
        with:
          name: release
          path: out/release
      - run: make publish VERSION="${GITHUB_REF_NAME#v}"
        env:
          GH_TOKEN: ${{ github.token }}
          REGISTRY_USERNAME: ${{ vars.REGISTRY_USERNAME || github.actor }}
          REGISTRY_PASSWORD: ${{ vars.REGISTRY_USERNAME == '' && github.token || secrets.REGISTRY_PASSWORD }}
      - uses: actions/attest-build-provenance@v3
        with:
          subject-checksums: out/release/SHA256SUMS
      - uses: actions/attest-build-provenance@v3
        with:
          subject-checksums: out/release/DIGESTS
