# shellcheck shell=bash disable=SC2154
terminal "Replacing the etcd binary"
ready 10.0.0.5:2379
ready unix:///run/etcd.sock
[ /usr/local/bin/etcd -ef /run/bin/kvtool ]
