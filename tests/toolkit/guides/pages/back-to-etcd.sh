# shellcheck shell=bash disable=SC2154,SC2034
# One member and then three go back to etcd, while a client writes through an API server.
for program in etcd37 etcdutl37 kube-apiserver; do
    needs $program "Save a snapshot" || exit 0
done
ln -s "$(command -v etcdutl37)" /run/bin/etcdutl
ln -s kvtool /run/bin/etcd
declare -A process

# on HOST: sets the page's variables for a member.
on() {
    NAME=m$1 PEER_URL=http://10.0.0.$1:2380
}

# start_members PROGRAM: starts a member on each of $hosts.
start_members() {
    for host in $hosts; do
        on "$host"
        start "$NAME" "$1" --name "$NAME" --data-dir "/var/lib/$NAME" --initial-cluster "$MEMBERS" \
            --{listen,initial-advertise}-peer-urls="$PEER_URL" \
            --{listen,advertise}-client-urls="http://10.0.0.$host:2379"
        process[$host]=$!
    done
    ready 10.0.0.5:2379
}

maps() {
    curl --silent --fail --max-time 10 --cacert ca.crt --header 'Authorization: Bearer secret' \
        --header 'Content-Type: application/json' "$@" https://127.0.0.1:6443/api/v1/namespaces/default/configmaps
}

write() {
    while sleep 0.1; do
        maps --data '{"metadata": {"generateName": "map-"}}' | grep -o '"uid": *"[^"]*"' >>acknowledged || true
    done
}

wait_for_writes() {
    eventually awk -v least=$(($(wc -l <acknowledged) + 3)) 'END { exit NR < least }' acknowledged
}

go_back() {
    local leader newest=0 revision
    wait_for_writes
    leader=$(etcdctl --endpoints 10.0.0.5:2379 endpoint status --cluster | awk -F '[.:]' '/true/ { print $5 }')
    for host in ${hosts/$leader/} $leader; do
        stop "${process[$host]}"
        mv "/var/lib/m$host" /var/lib/etcd
        number=0
        block "Save a snapshot" --quota-backend-bytes
        mv /var/lib/etcd "/var/lib/m$host"
        revision=$(grep -oP 'revision \K\d+' "$output")
        [ "$revision" -lt "$newest" ] || { newest=$revision && mv back.db newest.db; }
    done
    mv newest.db back.db
    for host in $hosts; do
        on "$host"
        mv "/var/lib/$NAME" /var/lib/etcd
        number=1
        block "Restore it"
        mv /var/lib/etcd "/var/lib/$NAME"
        rm -r /var/lib/etcd.kvtool
    done
    start_members etcd37
    wait_for_writes
    sort acknowledged >expected
    eventually maps --output listed
    [ -z "$(grep -o '"uid": *"[^"]*"' listed | sort | comm -13 - expected)" ] || fail "writes are lost"
}

hosts=5 MEMBERS=m5=http://10.0.0.5:2380
start_members etcd
certificate ca
certificate api ca
echo secret,admin,admin,system:masters >tokens
start apiserver kube-apiserver --etcd-servers http://10.0.0.5:2379 --advertise-address 10.0.0.1 \
    --token-auth-file tokens --cert-dir . --tls-cert-file api.crt --tls-private-key-file api.key \
    --service-account-issuer https://kubernetes.default.svc --service-account-key-file api.crt \
    --service-account-signing-key-file api.key --service-cluster-ip-range 10.1.0.0/24
clients=($!)
eventually curl --fail --cacert ca.crt --header 'Authorization: Bearer secret' https://127.0.0.1:6443/readyz
touch acknowledged
start writer write
clients+=($!)
go_back

# The same data moves to three members of kvtool.
stop "${process[5]}"
mv /var/lib/m5 single
hosts='5 6 7' MEMBERS+=,m6=http://10.0.0.6:2380,m7=http://10.0.0.7:2380
for host in $hosts; do
    on "$host"
    kvtool snapshot restore single/member/snap/db --skip-hash-check --data-dir "/var/lib/$NAME" \
        --name "$NAME" --initial-advertise-peer-urls "$PEER_URL" --initial-cluster "$MEMBERS"
done
start_members etcd
for host in $hosts; do
    ready "10.0.0.$host:2379"
done
go_back
kill -KILL "${clients[@]}"
stop "${process[@]}"

# single PROGRAM: starts a single etcd, or kvtool under that name.
single() {
    start single "$1" --name m5 --data-dir /var/lib/etcd --{listen,advertise}-client-urls=http://10.0.0.5:2379
    server=$!
    ready 10.0.0.5:2379
}

has_greeting() {
    [ "$(etcdctl --endpoints 10.0.0.5:2379 get greeting --print-value-only)" = "$1" ]
}

# After a switch through a standby, the snapshot comes from the standby's directory.
single etcd37
start standby kvtool serve --data-dir /var/lib/kvtool --listen-client-urls http://10.0.0.5:2479 \
    --follow http://10.0.0.5:2379
standby=$!
ready 10.0.0.5:2479
kvtool promote --endpoints 10.0.0.5:2479
kvtool put greeting switched --endpoints 10.0.0.5:2479
stop $standby $server
on 5
number=0 MEMBERS=$NAME=$PEER_URL
rm back.db
fill "var/lib/etcd" var/lib/kvtool
block "Save a snapshot"
block "Restore it"
single etcd37
has_greeting switched
etcdctl --endpoints 10.0.0.5:2379 put greeting before
stop $server

single etcd
etcdctl --endpoints 10.0.0.5:2379 put greeting after
stop $server
block "Undo a takeover"
single etcd37
has_greeting before
