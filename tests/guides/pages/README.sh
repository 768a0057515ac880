# shellcheck shell=bash disable=SC2154
start server kvtool serve
ready 127.0.0.1:2379
transcript "A short tour"
block "A short tour" /pods/ etcd_server_has_leader '"count":"1"'
kvtool check --snapshot backup.db
