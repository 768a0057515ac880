# shellcheck shell=bash disable=SC2154
needs etcd37 "Replace a single etcd" || exit 0
start etcd etcd37 --name a --data-dir /var/lib/etcd --{listen,advertise}-client-urls=http://10.0.0.5:2379
server=$!
ready 10.0.0.5:2379
etcdctl --endpoints 10.0.0.5:2379 put greeting hello
stop $server

terminal "Replace a single etcd"
server=$!
ready 10.0.0.5:2379
ready unix:///run/etcd.sock
[ /usr/local/bin/etcd -ef /run/bin/kvtool ]
shows "copied the etcd database" "took over the etcd keyspace"
block "Replace a single etcd" hello member.before-kvtool
stop $server
