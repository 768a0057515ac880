# shellcheck shell=bash disable=SC2154
etcdctl() { fail "the tutorial must not need etcdctl"; }
# The reader may still run the server of the README.
start readme kvtool serve
ready 127.0.0.1:2379
block "Start a server" 127.0.0.1:2470
block "Write and read keys" /shop/pears
kvtool get /shop/apples -w json | grep -q '"revision":4[,}]'
block "Look inside" /shop/apples
block "Ask what is wrong" /shop/
block "Save a snapshot"
block "Bring back deleted keys" restored
[ "$(kvtool get /shop/pears --print-value-only)" = 20 ]
block "Bring back deleted keys" "- /shop/apples" "the server differs"
block "Bring back deleted keys" /shop/pears
block "Recover from a lost disk"
block "Recover from a lost disk"
[ "$(kvtool get /shop/apples --print-value-only)" = 9 ]
kvtool get /shop/apples -w json | grep -qE '"revision":[0-9]{10}'

block "Lose a disk in a cluster" :2471 :2472 :2473
list_members() { command etcdctl --endpoints 127.0.0.1:2471 member list; }
lost=$(list_members | grep m3)
block "Lose a disk in a cluster" :2473 apple
[ "$(list_members | grep -c ', false$')" = 3 ]
[ "$(list_members | grep m3)" != "$lost" ]
command etcdctl --endpoints 127.0.0.1:2473 get fruit --consistency s | grep -q apple

block "Clean up"
[ ! -e kvtool-tutorial ]
kvtool get /shop/apples -w json | grep -q '"revision":1[,}]'
