# shellcheck shell=bash disable=SC2154
start master kvtool serve --data-dir master
for node in a:2401 b:2402; do
    start "${node%:*}" kvtool serve --data-dir "${node%:*}" --shard-group "${node%:*}" \
        --listen-client-urls "http://127.0.0.1:${node#*:}" --shard-master 127.0.0.1:2379
done
eventually sh -c 'kvtool shard list | grep -c http:// | grep -qx 2'
eventually kvtool status --check
kvtool shard put greeting hello
kvtool shard put zebra stripes
kvtool shard split m
kvtool shard balance

block "Operating a sharded service" '"key":"greeting"'
block "Monitor the service" "configuration"
block "Save a snapshot" "2 keys in 2 partitions"
terminal "Back up continuously"
eventually kvtool backup list archive
block "Back up continuously" "last complete point"

block "Restore the whole service" "2 keys in 2 partitions"
block "Restore the whole service"
# The block has started the master, node a and node b, in this order.
mapfile -t servers < <(jobs -p | tail -n 3)
block "Restore the whole service" hello
[ "$(kvtool shard get zebra)" = stripes ]

stop "${servers[0]}"
start empty-master kvtool serve --data-dir empty-master --listen-client-urls http://127.0.0.1:4379
eventually kvtool shard rebuild --dry-run
block "Rebuild the master"
[ "$(kvtool shard get zebra)" = stripes ]

stop "${servers[2]}"
start moved-b kvtool serve --data-dir new-b --listen-client-urls http://127.0.0.1:4412 \
    --shard-group b --shard-master 127.0.0.1:4379
eventually grep -a "kvtool shard join b http://127.0.0.1:4412" /run/logs/moved-b
block "Move a group to new addresses"
# The group has one of the two keys, depending on which node has registered first.
moved=http://127.0.0.1:4412/v1/kv
eventually sh -c "curl --fail $moved/zebra || curl --fail $moved/greeting"
