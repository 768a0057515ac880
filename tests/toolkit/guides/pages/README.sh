# shellcheck shell=bash disable=SC2154
start server kvtool serve
ready 127.0.0.1:2379
block "Get started" OK hello
etcdctl put /pods/web running
block "Tools for the etcd that you run today" /pods/ '"value":"hello"'
kvtool check --snapshot backup.db

block "A cluster that looks after itself" :2471 :2472 :2473
members() { etcdctl --endpoints 127.0.0.1:2471 member list; }
lost=$(members | grep m3)
block "A cluster that looks after itself" :2473 apple
[ "$(members | grep -c ', false$')" = 3 ]
[ "$(members | grep m3)" != "$lost" ]
etcdctl --endpoints 127.0.0.1:2473 get fruit --consistency s | grep -q apple

block "Many control planes on one backend" OK
# Only the first of the two gets prints the key.
[ "$(grep -cx owner "$output")" = 1 ]
grep -qx a "$output"
wait $!
