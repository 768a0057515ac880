# shellcheck shell=bash disable=SC2154
cp -r "$root"/{examples,proto} .
block "Start a service"
eventually curl --fail http://127.0.0.1:2390/health
block "Start a service"
kvtool shard list -o json | grep -q '"group": "b"'
block "Import and inspect keys" "~ stock/pears"
block "Change the assignment" users/
block "Balance the groups" "from a to b"
block "Balance the groups" "the groups are even"

block "REST API" "apple, pear"
block "Conditions and retries"
block Listing '"value":"plum, cherry"'
block Listing '{"removed":1}'

if needs grpcurl gRPC; then
    block gRPC aGVsbG8=
fi
if needs grpcurl "Compare-and-swap"; then
    block "Compare-and-swap" '"succeeded": true'
fi
if needs grpcurl "Change logs"; then
    terminal "Change logs"
    eventually grep -q '"position"' "$output"
fi
if needs python-grpc-tools-protoc Python; then
    block Python "duplicate: True"
fi

# With the default cost, a login to a debug build can time out on a busy machine.
export KVTOOL_BCRYPT_COST=4
block "A secure service"
block "A secure service"
for port in 3379 3401 3402; do
    KVTOOL_USER=root:$(cat root.password) ready https://127.0.0.1:$port
done
block "A secure service"
block "A secure service"
gateway=$output
eventually sh -c 'kvtool shard list | grep -c https:// | grep -qx 2'
eventually curl --fail --cacert ca.pem https://127.0.0.1:3390/health
block "A secure service" hello
for port in 3379 3401 3402; do
    etcdctl --endpoints https://127.0.0.1:$port --cacert ca.pem del --prefix "" 2>refused || true
    grep -q "user name is empty" refused
done
for port in 3390 3401 3402; do
    url=https://127.0.0.1:$port/v1/kv/greeting
    [ "$(curl -s -o /dev/null -w '%{http_code}' --cacert ca.pem "$url")" = 401 ]
done
# The user of the service has all the permissions that a move needs.
kvtool shard split m
kvtool shard balance
[ "$(kvtool shard get greeting)" = hello ]

if needs grpcurl "The control plane"; then
    block "The control plane" '"keysTotal": "1"'
    eventually test -e backups/one.snapshot
fi
! grep -a "NO AUTHENTICATION" "$gateway" || fail "the gateway has found an open keyspace"
