# shellcheck shell=bash disable=SC2154
needs age-keygen "Start a backup" || exit 0
start server kvtool serve --store memory
ready 127.0.0.1:2379
key=/registry/configmaps/shop/a
etcdctl put $key '{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a","namespace":"shop"}}'

block "Start a backup"
terminal "Start a backup"
eventually kvtool backup list archive
block "Start a backup" TIMELINE
before=$(date --iso-8601=ns)
etcdctl del $key
eventually kvtool dump --backup archive --identity backup.key --at 3
eventually kvtool dump --backup archive --identity backup.key --at "$before"

fill "10m ago" "$before"
block "Bring back a namespace" "- $key"
fill "10m ago" "$before"
block "Bring back a namespace"
etcdctl get $key | grep ConfigMap
block "Verify and monitor"
block "Verify and monitor" kvtool_backup_age_seconds
block "Keep the archive small" "would delete 0 objects"
