# shellcheck shell=bash
# Defines the stages of .ci/run. The function stage_NAME runs the stage NAME, with all tools on the PATH.

stages=()
declare -A minutes purpose needs
# A stage exits with this status after a SKIP line if it cannot run at all.
skipped_status=77

# stage FORMS NAME MINUTES PURPOSE [EARLIER...]: adds a stage that needs the output of EARLIER ones.
stage() {
    case $1:$form in
    all:* | "$form:$form" | long:release)
        stages+=("$2")
        minutes[$2]=$3 purpose[$2]=$4 needs[$2]=${*:5}
        ;;
    esac
}

stage all     format              2 "Checks the format of the Rust code"
stage all     build              60 "Builds the tests with only Rust and a C compiler, and lists them"
stage all     tools               1 "Waits until the tools are installed"
stage all     deny                3 "Checks the licenses and sources of the dependencies"
stage all     lints              10 "Lints Go, Python, shell and the workflows"
stage all     layers              1 "Checks the dependencies between modules"
stage all     manual              2 "Builds the manual, and checks its links"
stage all     cargo-routes        3 "Checks what cargo install and cargo package need"
stage all     clients            30 "Builds the sessions of other projects' client libraries"
stage default tests              60 "Runs all tests" build lints clients
stage long    tests              60 "Runs all tests without tools" build clients
stage all     clippy             60 "Runs Clippy and rustdoc"
stage long    macos              60 "Checks that the programs compile for macOS, without linking them"
stage all     simulation          5 "Simulates 10,000 recoveries" build
stage all     deploy             15 "Checks the packages and deployment files" build
stage all     publish            10 "Publishes a release to a registry on loopback"
stage long    tests-tools        90 "Runs the tests that need tools or have a long form" tests
stage long    tests-serial       25 "Runs the tests that need all cores, one at a time" tests
stage all     tests-disk         15 "Runs the tests that need a disk" tests
stage all     tests-pairs        15 "Runs a sample of the pairs of standing faults" tests
stage all     tests-raft3        15 "Runs tests on three members" tests
stage all     tests-fdb          30 "Runs tests on FoundationDB" tests
stage all     tests-fdb-idle      5 "Runs tests on an idle FoundationDB" tests
stage long    build-older       120 "Builds kine, older etcds and the last release, unless they are cached"
stage long    tests-older        30 "Runs the tests that need those programs" lints tests build-older
mapfile -t test_stages < <(printf '%s\n' "${stages[@]}" | grep '^tests')
stage all     accounting          1 "Checks that every test ran or is reported" "${test_stages[@]}"
stage all     throughput         15 "Checks the minimum throughput" build
stage release soak              600 "Runs the fault tests with fresh seeds" build
stage release package            60 "Installs the packaged crate"
stage release build-optimized    90 "Builds an optimized kvtool"
stage release node              180 "Runs kvtool under systemd, Docker and a kubelet" build-optimized
stage release build-kubernetes  120 "Builds Kubernetes and its tests, unless they are cached"
stage release sig-api-machinery 120 "Runs Kubernetes' own tests" build-optimized build-kubernetes

# --- The build and the static checks.

stage_format() { cargo fmt --all --check; }

# without_tools [VARIABLE=VALUE...] COMMAND...: imitates a machine with only Rust and a C compiler.
without_tools() {
    local bare=$tools/bare directories index
    rm -rf "$bare"
    mkdir -p "$bare"
    IFS=: read -r -a directories <<<"$PATH"
    for ((index = ${#directories[@]} - 1; index >= 0; index--)); do
        [ "${directories[index]}" != "$tools/bin" ] || continue
        find -L "${directories[index]}" -maxdepth 1 -type f -executable \
            -exec ln -sf -t "$bare" {} + 2>/dev/null || true
    done
    rm -f "$bare"/{protoc,clang,libclang,llvm,etcd,go,fdb,kube,kine,kvtool,python,node,npm,java,mvn,weed}*
    env -u PROTOC -u LIBCLANG_PATH -u LD_LIBRARY_PATH PATH="$bare" "$@"
}

stage_build() {
    without_tools cargo test --locked --no-run
    cargo test --locked --quiet --tests -- --list >"$results/tests/all"
    cargo test --locked --quiet --tests -- --list --ignored >"$results/tests/ignored"
}

# A stage that lacks one of the other tools reports a skip of its own.
stage_tools() {
    local marker
    cat "$tool_logs/skips"
    have etcd37 etcdctl37 || echo "SKIP etcd 3.7: the build failed"
    for marker in "$tool_logs"/*.failed; do
        [ -e "$marker" ] || continue
        echo "NOTE $(basename "$marker" .failed) has not succeeded:"
        tail -n 20 "${marker%.failed}" | sed 's/^/NOTE     /'
    done
}

stage_deny() { cargo deny check bans licenses sources; }
stage_lints() { .ci/lint-other; }
stage_clients() { tests/api/clients/build; }
stage_layers() { python3 .ci/layers.py; }
stage_manual() { .ci/check-manual; }
stage_cargo_routes() { .ci/check-cargo; }
stage_publish() { .ci/check-publish; }

stage_clippy() {
    cargo clippy --locked --workspace --all-targets -- -D warnings
    # The example enables the features of the dev-dependencies, so more of Clippy's work is reused.
    cargo clippy --locked --no-default-features --bins --example shard_stage -- -D warnings
    RUSTDOCFLAGS="-D warnings" cargo doc --locked --no-deps --lib --example shard_stage
}

# The tests are left out, because they need Linux.
stage_macos() {
    fetch_macos_toolchain
    PATH=$tools/zig/ziglang:$PATH ZIG_GLOBAL_CACHE_DIR=$tools/macos/zig \
        CC_aarch64_apple_darwin=$PWD/.ci/lib/macos-cc AR_aarch64_apple_darwin='zig ar' \
        cargo check --locked --keep-going --target aarch64-apple-darwin --target-dir "$tools/macos"
}

# --- The tests.

memory=(${in_memory:+"TMPDIR=$in_memory"})
# The stage `lints` installs the Python packages that the sharding guide needs.
python=$tools/python/bin
if [ "$form" = default ]; then
    longer=(KVTOOL_DIFF_OPS="${KVTOOL_DIFF_OPS:-1000}")
else
    longer=(KVTOOL_TEST_LONG=1 KVTOOL_DIFF_OPS="${KVTOOL_DIFF_OPS:-4000}"
        KVTOOL_CRASH_ROUNDS="${KVTOOL_CRASH_ROUNDS:-20}" KVTOOL_POWER_ROUNDS="${KVTOOL_POWER_ROUNDS:-4}"
        KVTOOL_CORRUPTION_ROUNDS="${KVTOOL_CORRUPTION_ROUNDS:-2}"
        KVTOOL_REPAIR_ROUNDS="${KVTOOL_REPAIR_ROUNDS:-6}" KVTOOL_TEST_KEYS="${KVTOOL_TEST_KEYS:-10000}"
        KVTOOL_FAULT_SECONDS="${KVTOOL_FAULT_SECONDS:-15}" KVTOOL_TEST_MEMORY_MIB=512)
fi

# use_store STORE: sets KVTOOL_TEST_STORE, and keeps the results of the stage $name for .ci/test-report.
use_store() {
    local number files
    number=$(printf '%s\n' "${test_stages[@]}" | sed -n "/^$name\$/=")
    files=$results/tests/$(printf %02d "$number")-$1
    : >"$files.report"
    ln -sf "../$name.log" "$files.output"
    export KVTOOL_TEST_STORE=$1 KVTOOL_TEST_REPORT=$files.report
}

# rerun STORE PATTERN EXCEPT VARIABLE=VALUE...: runs the tests whose reports in the stage `tests`
# match PATTERN and not EXCEPT.
rerun() {
    local tests still_missing=''
    use_store "$1"
    [ "$1" != fdb ] || require_foundationdb
    have fdbserver || still_missing='no fdbserver and fdbcli$'
    mapfile -t tests < <(.ci/test-report "$results/tests" select "$2" "$3" "$still_missing")
    [ ${#tests[@]} -gt 0 ] || { echo "FAILED the stage 'tests' reported no test for '$2'" && exit 1; }
    env "${@:4}" cargo test --locked --no-fail-fast --tests -- --exact "${tests[@]}"
}

require_foundationdb() {
    have fdbserver fdbcli && return
    echo "SKIP $name: fdbserver or fdbcli is not on the PATH"
    exit "$skipped_status"
}

stage_tests() {
    use_store raft
    if [ "$form" = default ]; then
        env PATH="$python:$PATH" "${longer[@]}" "${memory[@]}" cargo test --locked --no-fail-fast
    else
        without_tools "${memory[@]}" cargo test --locked --no-fail-fast
    fi
}

# A test runs again if it skipped something that is available, or reads one of the longer settings.
stage_tests_tools() {
    rerun raft "skip .*|needs ($(IFS='|' && echo "${longer[*]%%=*}"))" \
        'needs (disk|slow build|all cores)' "${longer[@]}" "${memory[@]}"
}

stage_tests_serial() { rerun raft 'needs all cores' '' RUST_TEST_THREADS=1 "${longer[@]}" "${memory[@]}"; }

# Power loss is tested only in the long form.
stage_tests_disk() { rerun raft 'needs disk' '' KVTOOL_TEST_LONG=1 KVTOOL_POWER_ROUNDS=2 "${longer[@]}"; }

stage_tests_pairs() { rerun raft 'needs standing faults' '' KVTOOL_FAULT_PAIRS=sample "${memory[@]}"; }

stage_tests_raft3() {
    rerun raft3 'needs store raft3' '' "${memory[@]}" KVTOOL_DIFF_OPS="${KVTOOL_DIFF_OPS:-1000}"
}

stage_tests_fdb() {
    rerun fdb 'needs store fdb' 'needs idle FoundationDB' "${memory[@]}" \
        KVTOOL_DIFF_OPS="${KVTOOL_DIFF_OPS:-2000}" KVTOOL_CRASH_ROUNDS="${KVTOOL_CRASH_ROUNDS:-15}"
}

stage_tests_fdb_idle() { rerun fdb 'needs idle FoundationDB' '' RUST_TEST_THREADS=1 "${memory[@]}"; }

stage_build_older() {
    have kvtool-e86da0c5 || tests/released/build "$cache/releases" e86da0c5
    have etcd35 etcd359 etcd36 || build_once tests/etcd/build-older "$(older_etcd_directory)"
    have kine-current kine-old || build_once tests/kine/build "$(kine_directory)"
}

stage_tests_older() {
    # The cache may have been emptied since the build, and the tests would then only report skips.
    stage_build_older
    rerun raft 'needs slow build' '' "${memory[@]}" PATH="$python:$PATH:$(older_path)"
}

stage_accounting() { .ci/test-report "$results/tests" check; }

stage_simulation() { KVTOOL_TEST_SEEDS=10000 cargo test --locked --lib server::membership::manager::decide::simulation; }

# --- Checks of the debug binary.

# Another commit may have been built since the stage `build`.
refresh_binary() { cargo test --locked --quiet --no-run; }

stage_deploy() {
    refresh_binary
    .ci/check-deploy target/debug/kvtool
}

# Put and get must reach a fraction of the no-op server's throughput. The fractions are well below
# noise, so only severe regressions fail.
stage_throughput() {
    local data status=0 server url='' kvtool=target/debug/kvtool
    refresh_binary
    data=$(env "${memory[@]}" mktemp -d)
    "$kvtool" serve --data-dir "$data/kvtool" --listen-client-urls http://127.0.0.1:0 \
        >"$data/log" 2>&1 &
    server=$!
    for _ in {1..100}; do
        url=$(grep -oP 'urls="\K[^"]+' "$data/log") && break
        sleep 0.1
    done
    local flags=(--endpoints "$url" --name kvtool --pid "kvtool=$server" --compare noop
        --prefill --key-space 1000 --duration 1s --warmup 500ms --rounds 3)
    "$kvtool" bench put "${flags[@]}" --fail-below 0.15 || status=$?
    "$kvtool" bench get "${flags[@]}" --fail-below 0.25 || status=$?
    kill "$server"
    wait "$server" || true
    rm -rf "$data"
    return "$status"
}

# --- The further checks of a release.

stage_soak() { PATH=$PATH:$(older_path) .ci/soak "${KVTOOL_SOAK_MINUTES:-60}"; }

stage_package() { .ci/check-package; }

# Keeps the binary with the results, where the build of another commit cannot replace it.
stage_build_optimized() {
    local binary=${KVTOOL_OPTIMIZED:-} built
    rm -f "$results/kvtool"
    if [ -z "$binary" ]; then
        CARGO_INCREMENTAL=0 cargo build --locked --release --bin kvtool
        binary=target/release/kvtool
    elif ! built=$("$binary" --version | grep -oP '\(\K[0-9a-f]+(?=\))') ||
        ! git diff --quiet "$built" -- Cargo.{lock,toml} build.rs patches proto src; then
        echo "FAILED KVTOOL_OPTIMIZED: '$binary --version' names no commit with the source of this checkout"
        exit 1
    fi
    cp "$binary" "$results/kvtool"
    echo "NOTE $("$binary" --version)"
}

stage_node() {
    require_foundationdb
    tests/node/run "$results/kvtool"
}

stage_build_kubernetes() {
    have e2e.test ginkgo kubemark || build_once tests/kubernetes/e2e/build "$(kubernetes_directory)"
}

stage_sig_api_machinery() {
    local directory
    require_foundationdb
    directory=$(kubernetes_directory)
    ! have e2e.test ginkgo kubemark || directory=$(dirname "$(type -P e2e.test)")
    # The API server that was built with the tests must come before the one from conda-forge.
    PATH=$directory:$PATH ETCD=${ETCD:-etcd37} KVTOOL=$results/kvtool \
        tests/kubernetes/e2e/run.py --output "$results/e2e" etcd raft fdb
}
