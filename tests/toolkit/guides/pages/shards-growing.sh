# shellcheck shell=bash disable=SC2154
# With the default cost, a login to a debug build can time out on a busy machine.
export KVTOOL_BCRYPT_COST=4
block "Start a secure service"
block "Start a secure service"
block "Start a secure service"
servers=$output
eventually curl --fail --cacert server-ca.pem "$host:3390/health"
block "Start a secure service" hello
for port in 3379 3401; do
    etcdctl --endpoints "$host:$port" --cacert server-ca.pem del --prefix "" 2>refused || true
    grep -q "user name is empty" refused
done
for port in 3390 3401; do
    url=$host:$port/v1/kv/greeting
    [ "$(curl -s -o /dev/null -w '%{http_code}' --cacert server-ca.pem "$url")" = 401 ]
done
if needs grpcurl "The control plane"; then
    block "The control plane" '"keysTotal": "1"'
    eventually test -e backups/one.snapshot
fi
block "Load the keys"

request() {
    curl --fail --silent --show-error --cacert server-ca.pem \
        -H "Authorization: Bearer $(cat app.token)" "$host:3390/v1/kv/$1" "${@:2}"
}

# Appends numbers to keys all over the range, without retries, until the file `done` exists.
logs=(item/000{0,1,2}500/log)
append() {
    local count=0
    until [ -e "done" ]; do
        count=$((count + 1))
        request "${logs[count % 3]}" -d "$count " && echo "$count"
        sleep 0.1
    done
    echo "$count" >sent
}

# has_even_groups COUNT: succeeds if that many groups have keys, within 15 % of each other.
has_even_groups() {
    kvtool shard list -o json | awk -F '[:,]' -v count="$1" '
        /"group"/ { group = $2 }
        /"bytes"/ { bytes[group] += $2 }
        END {
            for (one in bytes) {
                count--
                for (other in bytes) if (bytes[one] > 1.15 * bytes[other]) exit 1
            }
            exit count != 0
        }'
}

eventually request greeting
append >acknowledged 2>/run/logs/appends &
appending=$!
block "Add groups"
balancer=$output
block "Add groups"
eventually has_even_groups 3
eventually grep -a "the groups are even" "$balancer"
block "Add groups" item/
block "Remove a group"
eventually has_even_groups 2
touch "done"
wait "$appending"

seq "$(cat sent)" | cmp - acknowledged || fail "an append has failed"
for key in "${logs[@]}"; do
    request "$key"
done | tr ' ' '\n' | sort -n | cmp - acknowledged || fail "an append is not there exactly once"
kvtool load keys.jsonl --dry-run -o json | grep -q '"unchanged": 3000' || fail "keys have changed"
! grep -a "NO AUTHENTICATION" "$servers" || fail "a server has found an open keyspace"
