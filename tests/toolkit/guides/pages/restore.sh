# shellcheck shell=bash disable=SC2154
needs age-keygen "Get a snapshot" || exit 0
age-keygen -o backup.key
start source kvtool serve --store memory
ready 127.0.0.1:2379
etcdctl put key saved
start backup kvtool backup run archive --recipient "$(age-keygen -y backup.key)"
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
done
for host in 5 6 7; do
    ready 10.0.0.$host:2379
done
block "Restore every member"
etcdctl --endpoints 10.0.0.7:2379 get key -w fields | grep -E '"Revision" : [0-9]{13}'
