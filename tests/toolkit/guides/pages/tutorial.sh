# shellcheck shell=bash
etcdctl() { fail "the tutorial must not need etcdctl"; }
block "Start a server" 127.0.0.1:2379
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
block "Clean up"
[ ! -e kvtool-tutorial ]
