# shellcheck shell=bash
block "Start a server" 127.0.0.1:2379
block "Write and read keys" /shop/pears
etcdctl get /shop/apples -w json | grep -q '"revision":4,'
block "Look inside" /shop/apples
block "Save a snapshot"
block "Bring back deleted keys" "- /shop/apples" "the server differs"
block "Bring back deleted keys" /shop/pears
block "Recover from a lost disk"
block "Recover from a lost disk"
[ "$(etcdctl get /shop/apples --print-value-only)" = 9 ]
etcdctl get /shop/apples -w json | grep -qE '"revision":[0-9]{10}'
block "Clean up"
[ ! -e kvtool-tutorial ]
