# shellcheck shell=bash disable=SC2154
start server kvtool serve
ready 127.0.0.1:2379
block "Get started" OK hello
etcdctl put /pods/web running
block "Tools for the etcd that you run today" /pods/ '"value":"hello"'
kvtool check --snapshot backup.db

block "A cluster that looks after itself" :2471 :2472 :2473
etcdctl --endpoints 127.0.0.1:2473 put greeting hello
members() { etcdctl --endpoints 127.0.0.1:2471 member list; }
lost=$(members | grep m3)
block "A cluster that looks after itself" :2471 :2472 :2473
[ "$(members | grep -c ', false$')" = 3 ]
[ "$(members | grep m3)" != "$lost" ]
etcdctl --endpoints 127.0.0.1:2473 get greeting --consistency s | grep -q hello

block "Many control planes on one backend" OK
[ "$(as team-a get owner --print-value-only)" = a ]
[ -z "$(as team-b get owner)" ]
