name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read

jobs:
  ci:
    uses: ./.github/workflows/ci.yaml

  build:
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    container:
      # The packages need at most this image's version of glibc.
      image: rust:1.100-bookworm
      # packaging/check creates namespaces and mounts.
      options: --privileged
    defaults:
      run: {shell: bash}
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - uses: actions/setup-go@v6
        with: {go-version-file: tests/etcd/go.mod, cache: false}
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

  macos:
    runs-on: macos-15
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      # The dist profile needs more memory to compile, and speed matters little for the toolkit.
      - run: KVTOOL_COMMIT=${GITHUB_SHA::7} cargo build --locked --release --bin kvtool
      - run: |
          name=kvtool-${GITHUB_REF_NAME#v}-macos-aarch64
          mkdir "$name" target/packages
          cp -R target/release/kvtool LICENSE completions man "$name"
          packaging/dependencies.py notices >"$name/THIRD-PARTY-NOTICES"
          "$name/kvtool" --version
          tar -czf "target/packages/$name.tar.gz" "$name"
          cd target/packages
          shasum -a 256 "$name.tar.gz" >SHA256SUMS-macos
      - uses: actions/upload-artifact@v4
        with:
          name: macos
          path: target/packages
          if-no-files-found: error

  publish:
    needs: [ci, build, macos]
    # This runner has docker, gh, jq and skopeo.
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    concurrency: publish-${{ github.ref }}
    permissions:
      contents: write
      packages: write
      # cosign signs with the identity of this workflow, so there is no key to keep.
      id-token: write
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - uses: actions/download-artifact@v5
        with: {merge-multiple: true, path: target/packages}
      - uses: sigstore/cosign-installer@v4.1.2
        with: {cosign-release: v3.0.4}
      - uses: azure/setup-helm@v4
        with: {version: v4.2.0}
      - run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          packaging/publish "$GITHUB_REF_NAME" target/packages ghcr.io "$GITHUB_REPOSITORY"
        env:
          GH_TOKEN: ${{ github.token }}
