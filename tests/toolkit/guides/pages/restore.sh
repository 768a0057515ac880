# shellcheck shell=bash disable=SC2154
needs age-keygen "Get a snapshot" || exit 0
age-keygen -o backup.key
start source kvtool serve --store memory
running=($!)
ready 127.0.0.1:2379
etcdctl put key saved
start backup kvtool backup run archive --recipient "$(age-keygen -y backup.key)"
running+=($!)
eventually kvtool backup list archive
before=$(date --iso-8601=ns)
etcdctl put key lost
eventually kvtool dump --backup archive --identity backup.key --at "$before"
fill "10m ago" "$before"
block "Get a snapshot" "revision 2 of timeline 1"

certificate ca
certificate peer ca
first=$number
for member in a:5 b:6 c:7; do
    NAME=${member%:*} IP=10.0.0.${member#*:} number=$first
    block "Restore every member" "restored 1 keys"
    mv /var/lib/kvtool "$NAME"
    start "$NAME" kvtool serve --name "$NAME" --data-dir "$NAME" --listen-client-urls "http://$IP:2379" \
        --listen-peer-urls "https://$IP:2380" --peer-cert-file peer.crt --peer-key-file peer.key \
        --peer-trusted-ca-file ca.crt
    members+=($!)
done
for host in 5 6 7; do
    ready 10.0.0.$host:2379
done
block "Restore every member"
etcdctl --endpoints 10.0.0.7:2379 get key -w fields | grep -E '"Revision" : [0-9]{13}'
stop "${running[@]}"

has_key() {
    [ "$(kvtool get key --print-value-only --endpoints "$1")" = saved ]
}

# The archive is a backup of the restored cluster, which then loses all disks.
start backup kvtool backup run /var/backups/kvtool --endpoints 10.0.0.7:2379
backup=$!
eventually kvtool dump --backup /var/backups/kvtool
stop $backup "${members[@]}"
terminal "Start from a backup"
running=($!)
eventually has_key 127.0.0.1:2379
shows "restoring --restore-from" "the revision was raised"
terminal "Rehearse a restore"
eventually has_key 127.0.0.1:2479
stop $! "${running[@]}"

rm -r archive
start source kvtool serve --data-dir shop
ready 127.0.0.1:2379
key=/registry/configmaps/shop/a
etcdctl put $key '{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a","namespace":"shop"}}'
start backup kvtool backup run archive --recipient "$(age-keygen -y backup.key)"
eventually kvtool backup list archive
before=$(date --iso-8601=ns)
kvtool snapshot save shop.db
etcdctl del $key
eventually kvtool dump --backup archive --identity backup.key --at 3
eventually kvtool dump --backup archive --identity backup.key --at "$before"
fill "10m ago" "$before"
block "Bring back a namespace" "- $key"
fill "10m ago" "$before"
block "Bring back a namespace"
etcdctl get $key | grep ConfigMap
kvtool dump --snapshot shop.db --namespace shop -o json | kvtool load

block "Raise the revision"
etcdctl get key -w fields | grep -E '"Revision" : [0-9]{13}'
kvtool compact --bump-revision 1000000000
kvtool status | grep "ahead of the clock"
