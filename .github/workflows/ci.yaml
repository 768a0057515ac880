name: CI
on:
  push:
    branches: [main]
  pull_request:
  # A release is published only if these jobs pass on its tag.
  workflow_call:
  # Fresh seeds and new advisories find faults without any change to the code.
  schedule:
    - cron: "23 4 * * *"
permissions:
  contents: read

jobs:
  checks:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    container:
      image: rust:1.100-bookworm
      # Tests create namespaces and mounts, and keep their data in /dev/shm.
      options: --privileged --init --tmpfs /dev/shm:exec,size=8g
    steps:
      # The tests of upgrades build earlier releases from the history.
      - uses: actions/checkout@v5
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: actions/setup-go@v6
        with: {go-version-file: tests/etcd/go.mod, cache: false}
      - uses: actions/setup-node@v6
        with: {node-version: 26}
      - uses: actions/setup-java@v5
        with: {distribution: temurin, java-version: 25}
      - uses: mamba-org/setup-micromamba@v2
      - name: Install Python and Maven
        env:
          MAVEN: https://repo.maven.apache.org/maven2/org/apache/maven/apache-maven/3.10.3
        run: |
          micromamba create --yes --channel conda-forge --prefix /opt/python "python=$(cat .python-version)"
          ln -s /opt/python/bin/python3 /usr/local/bin
          curl --fail --location "$MAVEN/apache-maven-3.10.3-bin.tar.gz" | tar -C /opt -xz
          ln -s /opt/apache-maven-3.10.3/bin/mvn /usr/local/bin
      - run: |
          git config --global --add safe.directory "$PWD"
          rustup component add clippy rustfmt
          apt-get update
          apt-get install --yes --no-install-recommends systemd
      # The server's package would start a cluster, so only its program is unpacked.
      - name: Install FoundationDB
        env:
          RELEASE: https://github.com/apple/foundationdb/releases/download/7.3.79
        run: |
          cd "$(mktemp -d)"
          curl --fail --location --output clients.deb "$RELEASE/foundationdb-clients_7.3.79-1_amd64.deb"
          curl --fail --location --output server.deb "$RELEASE/foundationdb-server_7.3.79-1_amd64.deb"
          apt-get install --yes ./clients.deb
          dpkg-deb --extract server.deb server
          install server/usr/sbin/fdbserver /usr/local/bin
      - run: .ci/run --long
      - if: github.event_name == 'schedule'
        run: KVTOOL_SOAK_PARTS=$((GITHUB_RUN_NUMBER % 8 + 1)) .ci/soak

  oldest-rust:
    if: github.event_name != 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - run: |
          version=$(sed -n 's/^rust-version = "\(.*\)"$/\1/p' Cargo.toml)
          rustup toolchain install "$version" --profile minimal
          cargo "+$version" check --locked

  # The tests need Linux, so this job runs the tutorial instead.
  macos:
    if: github.event_name != 'schedule'
    runs-on: macos-15
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - run: cargo build --locked --bin kvtool
      - run: |
          awk '/^```/ { inside = /sh$/; next } inside' docs/guides/tutorial.md >target/tutorial
          PATH=$PWD/target/debug:$PATH bash -exo pipefail target/tutorial

  advisories:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - run: cargo install --debug --locked cargo-deny
      - run: cargo deny check advisories
