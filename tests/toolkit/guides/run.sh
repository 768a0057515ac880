#!/usr/bin/env bash
# Runs the shell blocks of one page, in order and in one shell, as a reader would.
# Usage, as the first process of new namespaces and in an empty directory: run.sh KVTOOL PAGE
#
# The file in `pages/` with the page's name supplies what the text takes for granted, such as a
# running server, and calls `block`, `job` or `terminal` once for each block. A block is left out
# only if the line `<!-- not run: REASON -->` precedes it.
set -euo pipefail
[ $$ -eq 1 ] || { echo "run.sh changes /etc, /usr and /var: start it with cargo test" && exit 2; }
binary=$1 page=$2 work=$PWD
root=$(cd "$(dirname "$0")/../../.." && pwd)

# Changes to the system go into overlays, and the addresses of the examples are on loopback.
mount -t tmpfs none /run
for directory in etc usr var; do
    mkdir -p "/run/overlay/$directory"/{upper,work}
    mount -t overlay none "/$directory" -o "lowerdir=/$directory" \
        -o "upperdir=/run/overlay/$directory/upper,workdir=/run/overlay/$directory/work"
done
rm -rf /var/lib/{kvtool,etcd,rancher} /etc/{kvtool,kvtool.yaml,foundationdb} /usr/local/bin/etcd
ip link set lo up
for host in {1..8}; do
    ip address add "10.0.0.$host/32" dev lo
done
mkdir /run/{bin,blocks,logs}
touch /run/bin/kvtool
mount --bind "$binary" /run/bin/kvtool
# The shell is root's already.
printf '#!/bin/sh\nexec "$@"\n' >/run/bin/sudo
chmod +x /run/bin/sudo
PATH=/run/bin:/usr/local/bin:$PATH:/usr/sbin:/sbin
# Beside other tests, the first TLS handshake of an unoptimized build can take over two seconds.
export KVTOOL_DIAL_TIMEOUT=10s

# Each block goes into a numbered file, and its heading into a second one.
awk '
    !fence && /^#/ { heading = $0; sub(/^#+ /, "", heading) }
    !fence && /^ *<!-- not run: .+ -->$/ { marked = 1; next }
    /^ *```/ && fence { fence = 0; file = ""; next }
    /^ *```/ {
        fence = 1; indent = index($0, "`")
        if (!marked && $1 ~ /^```(sh|bash|shell|console)$/) {
            file = "/run/blocks/" ++count
            print heading >(file ".heading")
        }
    }
    file && !/^ *```/ { print substr($0, indent) >file }
    NF { marked = 0 }' "$page"

fail() {
    echo "$*"
    exit 1
}

# On a failure, shows the last block with its output, and the ends of the servers' logs.
exec 3>&1
number=0
trap '[ $? -eq 0 ] || tail -n 25 "/run/blocks/$number" /run/logs/* >&3 2>&3' EXIT

# next HEADING: advances to the next block, which must be under this heading.
next() {
    number=$((number + 1))
    script=/run/blocks/$number output=/run/logs/block-$number
    [ "$(cat "$script.heading")" = "$1" ] || fail "block $number is not under the heading '$1'"
}

# block HEADING [TEXT...]: runs the next block. Every command must succeed, and the output must
# contain each TEXT.
block() {
    next "$1"
    shift
    # shellcheck source=/dev/null
    source "$script" >"$output" 2>&1
    shows "$@"
}

# job HEADING [TEXT...]: like `block`, but in a strict shell of its own, as a CI job runs a script.
job() {
    next "$1"
    shift
    bash -euo pipefail "$script" >"$output" 2>&1
    shows "$@"
}

# job_fails TEXT...: runs the last block again, which must now fail with each TEXT.
job_fails() {
    ! bash -euo pipefail "$script" >"$output" 2>&1 || fail "block $number did not fail"
    shows "$@"
}

# any_speed: lifts the benchmark's thresholds in the next block, because this machine may be busy.
any_speed() {
    sed -i -E 's/(--fail-below-rate) [0-9]+/\1 0.001/; s/(--fail-above-p99) \w+/\1 1h/' \
        "/run/blocks/$((number + 1))"
}

# shows TEXT...: checks the output of the last block.
shows() {
    local text
    for text; do
        grep -aqF -- "$text" "$output" || fail "the output of block $number lacks '$text'"
    done
}

# terminal HEADING: starts the next block, which keeps running. `$!` is its last command.
terminal() {
    next "$1"
    bash -ec "$(cat "$script")" >"$output" 2>&1 &
}

# fill PLACEHOLDER VALUE: replaces a word in capitals in the next block.
fill() {
    sed -i "s|\b$1\b|$2|" "/run/blocks/$((number + 1))"
}

# needs PROGRAM HEADING: succeeds if the program is installed, and otherwise skips the next block.
needs() {
    command -v "$1" >/dev/null && return
    next "$2"
    echo "SKIP a block under '$2' in ${page##*/} needs $1"
    return 1
}

# eventually COMMAND...: repeats a command until it succeeds, for about two minutes.
eventually() {
    local deadline=$((SECONDS + 120))
    until "$@" >/run/logs/eventually 2>&1; do
        [ $SECONDS -lt $deadline ] || fail "never succeeded: $*"
        sleep 0.2
    done
}

# start NAME COMMAND...: starts a server that the page takes for granted. `$!` is its process.
start() {
    "${@:2}" >>"/run/logs/$1" 2>&1 &
}

# ready URL: waits until a server has a leader.
ready() {
    eventually kvtool status --check --endpoints "$1"
}

# stop PID...: ends servers.
stop() {
    kill "$@"
    wait "$@" || true
}

# certificate NAME CA: writes NAME.crt and NAME.key for all addresses. Without CA, they are a CA's.
certificate() {
    local flags=()
    if [ $# -eq 2 ]; then
        flags=(-CA "$2.crt" -CAkey "$2.key" -addext basicConstraints=CA:FALSE
            -addext "subjectAltName=IP:127.0.0.1$(printf ',IP:10.0.0.%d' {1..8})")
    fi
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=${1##*/}" \
        -keyout "$1.key" -out "$1.crt" "${flags[@]}" 2>/run/logs/openssl
}

# member_id HOST: prints the ID of the member with this peer address, if there is one.
member_id() {
    kvtool member list | awk -v peer="$1:2380" 'index($0, peer) { print $1 }'
}

# accepts_members PEER_URL: waits until the members have been connected for long enough to add one.
# It also makes member `a` the leader, because removing the leader would start an election.
accepts_members() {
    eventually kvtool member add --learner --peer-urls "$1"
    eventually kvtool member remove "$(member_id "${1%:*}")"
    eventually kvtool move-leader "$(member_id 10.0.0.5)"
    # As in etcd, a member that is added again within the same second would get the removed ID.
    sleep 1
}

# Does what the packaged unit does: it runs its command as its user.
start_service() {
    local unit=$root/deploy/systemd/kvtool.service user command
    user=$(sed -n 's/^User=//p' "$unit")
    read -r -a command < <(sed -n 's/^ExecStart=//p' "$unit")
    start service setpriv --reuid "$user" --regid "$user" --clear-groups "${command[@]}"
}

name=${page##*/}
# shellcheck source=/dev/null
source "$root/tests/toolkit/guides/pages/${name%.md}.sh"
cd "$work"
[ ! -e "/run/blocks/$((number + 1))" ] ||
    fail "block $((number + 1)), under '$(cat "/run/blocks/$((number + 1)).heading")', did not run"
