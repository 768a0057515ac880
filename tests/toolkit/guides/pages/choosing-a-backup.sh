# shellcheck shell=bash
start server kvtool serve --data-dir /var/lib/kvtool
server=$!
ready 127.0.0.1:2379
etcdctl put key saved
block "Choosing how to back up and restore"
stop "$server"
block "A snapshot without a quorum"
kvtool dump --snapshot rescued.db | grep saved
