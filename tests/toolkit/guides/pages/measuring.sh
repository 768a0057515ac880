# shellcheck shell=bash disable=SC2154
start server kvtool serve --store memory
start other kvtool serve --store memory --listen-client-urls http://127.0.0.1:12379
ready 127.0.0.1:2379
ready 127.0.0.1:12379

block "Compare two servers"
grep -q '<svg' put.html
