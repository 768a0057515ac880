name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read

jobs:
  build:
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    container:
      # The packages need at most this image's version of glibc.
      image: rust:1.95-bookworm
      # packaging/check creates namespaces and mounts.
      options: --privileged
    defaults:
      run: {shell: bash}
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - run: >-
          apt-get update && apt-get install --yes --no-install-recommends
          buildah dpkg-dev etcd-client iproute2 jq lintian python3 systemd
      - run: KVTOOL_COMMIT=${GITHUB_SHA::7} packaging/release "$GITHUB_REF_NAME" target/packages
        env:
          DEBEMAIL: ${{ vars.DEBEMAIL }}
      - uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.runner }}
          path: target/packages
          if-no-files-found: error

  draft:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v5
        with: {merge-multiple: true}
      - run: sha256sum --check SHA256SUMS-*
      - run: >-
          gh release create "$GITHUB_REF_NAME" ./* --draft --verify-tag
          --notes "CHANGELOG.md lists the changes, and what to do before you upgrade."
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
