# shellcheck shell=bash disable=SC2154
start server kvtool serve --store memory
ready 127.0.0.1:2379
for value in 1 2 3; do
    etcdctl put /registry/configmaps/shop/cart-state "$value"
done
kvtool snapshot save backup.db

block "It is full" HISTORY cart-state
block "It is full" HISTORY cart-state
block "It is slow" "no findings"
block "In a script" '"findings": []'
