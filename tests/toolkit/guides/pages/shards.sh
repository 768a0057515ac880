# shellcheck shell=bash disable=SC2154
cp -r "$root"/{examples,proto} .
block "Start a service"
eventually curl --fail http://127.0.0.1:2390/health
block "Start a service"
kvtool shard list -o json | grep -q '"group": "b"'
block "Import and inspect keys" "~ stock/pears"
block "Change the assignment" users/
block "Balance the groups" "from a to b"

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
