# shellcheck shell=bash
start server kvtool serve --data-dir data
ready 127.0.0.1:2379
etcdctl put key value
block "Raise the revision"
etcdctl get key -w fields | grep -E '"Revision" : [0-9]{13}'
kvtool compact --bump-revision 1000000000
kvtool status | grep "ahead of the clock"
