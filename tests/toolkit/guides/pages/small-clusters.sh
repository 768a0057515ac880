# shellcheck shell=bash disable=SC2154
block "envtest" "Git SHA: kvtool"
# envtest passes the flag only if a line of the help begins with it.
"$TEST_ASSET_ETCD" --help >flags
grep -qE '^\s*--unsafe-no-fsync\b' flags || fail "envtest would not find --unsafe-no-fsync"
# These are the flags that envtest passes.
url=http://127.0.0.1:2479
start etcd "$TEST_ASSET_ETCD" --advertise-client-urls=$url --listen-client-urls=$url \
    --listen-peer-urls=http://127.0.0.1:2480 --data-dir=data --unsafe-no-fsync=true
eventually curl --fail $url/health
