# shellcheck shell=bash
# Installs the programs that the checks need into target/ci, unless they are on the PATH already.

tools=$PWD/target/ci
tool_logs=$tools/install
full_path=$tools/bin:$PATH:/usr/local/go/bin
installers=()

# have PROGRAM...: succeeds if all of the programs are installed.
have() { PATH=$full_path type -P "$@" >/dev/null; }

install_packages() {
    local missing=()
    have etcdctl || missing+=(etcd-client)
    have curl || missing+=(curl)
    have etcd || missing+=(etcd-server)
    have ip || missing+=(iproute2)
    have faketime || missing+=(faketime)
    have mkfs.ext4 || missing+=(e2fsprogs)
    have age-keygen || missing+=(age)
    have buildah || missing+=(buildah)
    have strace || missing+=(strace)
    have rsync || missing+=(rsync)
    have jq || missing+=(jq)
    have openssl || missing+=(openssl)
    [ "$form" != release ] || have debootstrap || missing+=(debootstrap)
    [ "$form" != release ] || compgen -G '/usr/lib/llvm-*/lib/libclang.so' >/dev/null || missing+=(libclang-dev)
    have skopeo || missing+=(skopeo)
    have dpkg-shlibdeps || missing+=(dpkg-dev)
    have shellcheck || missing+=(shellcheck)
    [ -e /usr/include/google/protobuf/descriptor.proto ] || missing+=(protobuf-compiler libprotobuf-dev)
    [ ${#missing[@]} -eq 0 ] && return 0
    if [ "$(id -u)" -ne 0 ] || ! have apt-get; then
        echo "SKIP installing ${missing[*]}: this needs apt-get and root"
        return 0
    fi
    export DEBIAN_FRONTEND=noninteractive
    if ! { apt-get update && apt-get install -y --no-install-recommends "${missing[@]}"; } \
        >"$tool_logs/apt" 2>&1; then
        echo "SKIP installing ${missing[*]}: $(tail -n 1 "$tool_logs/apt")"
    fi
}

# Builds the reference etcd. Debian's version is older and lacks RangeStream.
build_etcd() {
    cd tests/etcd || return
    go build -o "$tools/bin/etcdctl37" go.etcd.io/etcd/etcdctl/v3
    go build -o "$tools/bin/etcd37" go.etcd.io/etcd/server/v3
    go build -o "$tools/bin/etcdutl37" go.etcd.io/etcd/etcdutl/v3
}

# from_conda PACKAGE...: installs the packages in a directory that is named after the first.
# The jobs take turns, because they share micromamba's cache. A download may fail, so it is repeated.
from_conda() {
    local pause
    command -v micromamba || return
    for pause in 0 5 30; do
        sleep "$pause"
        rm -rf "$tools/conda/$1"
        flock "$tools/conda.lock" \
            micromamba create --yes --quiet --channel conda-forge --prefix "$tools/conda/$1" "$@" && return
    done
    return 1
}

# from_debian PACKAGE PROGRAM: unpacks one program. Installing the package would start a service.
from_debian() (
    rm -rf "$tools/debian/$1"
    mkdir -p "$tools/debian/$1"
    cd "$tools/debian/$1" || exit
    apt-get download "$1" || { apt-get update && apt-get download "$1"; }
    dpkg-deb --extract "$1"_*.deb .
    mv "usr/bin/$2" "$tools/bin"
)

# Fetches the tools of .ci/check-deploy and the guides, and two S3 servers.
fetch_deploy_tools() {
    local status=0
    from_conda docker-compose && ln -sf "$tools/conda/docker-compose/bin/docker-compose" "$tools/bin" ||
        status=1
    from_conda grpcurl actionlint && ln -sf "$tools"/conda/grpcurl/bin/{grpcurl,actionlint} "$tools/bin" ||
        status=1
    from_conda kubernetes-helm && ln -sf "$tools/conda/kubernetes-helm/bin/helm" "$tools/bin" || status=1
    # A test needs a server that ignores conditional writes, as this rclone does.
    from_conda seaweedfs 'rclone=1.73' && ln -sf "$tools"/conda/seaweedfs/bin/{weed,rclone} "$tools/bin" ||
        status=1
    from_debian prometheus promtool
    return "$status"
}

# Debian has no API server. kubectl, kubeadm and the controller manager come with it.
fetch_kubernetes() {
    from_conda kubernetes-server kubernetes-node kubernetes-client
    ln -sf "$tools"/conda/kubernetes-server/bin/{kube-apiserver,kube-controller-manager,kubeadm,kubectl} \
        "$tools/bin"
}

fetch_manual_tools() {
    from_conda lychee 'lychee=0.23' 'mdbook=0.5'
    ln -sf "$tools"/conda/lychee/bin/{lychee,mdbook} "$tools/bin"
}

build_deny() {
    from_conda cargo-deny && ln -sf "$tools/conda/cargo-deny/bin/cargo-deny" "$tools/bin" && return
    # cargo-deny runs for seconds, whereas an optimized build of it takes minutes.
    cargo install --debug --locked --root "$tools" --target-dir "$tools/deny" cargo-deny
}

fetch_cosign() {
    from_conda cosign 'cosign=3'
    ln -sf "$tools/conda/cosign/bin/cosign" "$tools/bin"
}

fetch_registry() { from_debian docker-registry docker-registry; }

fetch_macos_toolchain() {
    rustup target add aarch64-apple-darwin
    [ -x "$tools/zig/ziglang/zig" ] ||
        python3 -m pip install --quiet --upgrade --target "$tools/zig" ziglang==0.17.1
}

fetch_java_client() {
    mvn --quiet --batch-mode dependency:copy-dependencies --file tests/api/clients/java/pom.xml \
        -DoutputDirectory="$tools/java"
}

# in_background FUNCTION: runs a function of this file. FUNCTION.failed exists until it succeeds.
in_background() {
    touch "$tool_logs/$1.failed"
    PATH=$full_path nice -n 10 timeout 60m bash -euc "source .ci/lib/tools.sh; $1; rm \"\$0\"" \
        "$tool_logs/$1.failed" &>"$tool_logs/$1" &
}

# provide FUNCTION PROGRAM...: starts the function if one of the programs is missing.
provide() {
    have "${@:2}" && return
    in_background "$1"
    installers+=($!)
}

# Installs Debian's packages now, and the other tools in the background.
start_installers() {
    rm -rf "$tool_logs"
    mkdir -p "$tools/bin" "$tool_logs"
    install_packages >"$tool_logs/skips"
    provide build_etcd etcd37 etcdctl37 etcdutl37
    provide build_deny cargo-deny
    provide fetch_deploy_tools docker-compose promtool grpcurl weed actionlint helm
    provide fetch_kubernetes kube-apiserver
    provide fetch_manual_tools mdbook lychee
    provide fetch_cosign cosign
    provide fetch_registry docker-registry
    # Maven downloads hundreds of small files one at a time, so it starts long before the tests need
    # them. Nothing waits for it, because the stage `clients` downloads whatever is still missing.
    if have mvn && [ ! -d "$tools/java" ]; then
        in_background fetch_java_client
    fi
}

wait_for_installers() {
    [ ${#installers[@]} -eq 0 ] || wait "${installers[@]}" || true
    installers=()
}

# --- Programs that are slow to build are kept between runs and clones.

cache=$(realpath -m "${KVTOOL_CI_CACHE:-${XDG_CACHE_HOME:-${HOME:-$tools}/.cache}/kvtool-ci}")

# cache_directory NAME FILE...: prints a path that changes with the files, which pin the versions.
cache_directory() { echo "$cache/$1-$(cat "${@:2}" | sha256sum | cut -c 1-12)"; }

older_etcd_directory() { cache_directory etcd tests/etcd/build-older; }
kine_directory() { cache_directory kine tests/kine/build tests/kine/*/go.mod; }
kubernetes_directory() { cache_directory kubernetes tests/kubernetes/e2e/build; }
older_path() { echo "$cache/releases:$(older_etcd_directory):$(kine_directory)"; }

# build_once SCRIPT DIRECTORY: lets the script fill the directory, which appears only when complete.
build_once() {
    mkdir -p "$cache"
    {
        flock 8
        [ ! -d "$2" ] || return 0
        mkdir -p "$2.partial"
        "$1" "$2.partial"
        mv "$2.partial" "$2"
    } 8>"$2.lock"
}
