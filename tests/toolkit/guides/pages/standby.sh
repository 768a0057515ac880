# shellcheck shell=bash disable=SC2154
start trial-source kvtool serve --data-dir trial-source
source=$!
ready 127.0.0.1:2379
block "Try it" "behind its source" OK
trial=$!
[ "$(etcdctl get greeting --print-value-only)" = hello ]
block "Try it" "promoted the standby"
! etcdctl put greeting refused 2>/dev/null || fail "the source is not fenced"
stop "$source" "$trial"

# This machine is node a. Members b and c use its settings with their own addresses.
"$root/packaging/debian/postinst" configure >/dev/null
systemctl() {
    case $* in
    "enable --now kvtool") start_service && members=($!) ;;
    *) fail "the test does not imitate systemctl $*" ;;
    esac
}

pki=/etc/kubernetes/pki/etcd manifests=/etc/kubernetes/manifests
mkdir -p $pki $manifests
certificate $pki/ca
certificate $pki/peer $pki/ca
echo "    - --etcd-servers=https://127.0.0.1:2379" >$manifests/kube-apiserver.yaml
touch $manifests/etcd.yaml
ctl() {
    etcdctl --cacert $pki/ca.crt --cert $pki/peer.crt --key $pki/peer.key --endpoints "$@"
}
start etcd kvtool serve --data-dir /var/lib/etcd --listen-peer-urls http://10.0.0.5:2380 --trusted-ca-file $pki/ca.crt \
    --peer-allow-unauthenticated \
    --cert-file $pki/peer.crt --key-file $pki/peer.key \
    --listen-client-urls https://10.0.0.5:2379,https://10.0.0.6:2379,https://10.0.0.7:2379
etcd=$!
eventually ctl https://10.0.0.5:2379 put greeting hello

switch="Switch a kubeadm cluster"
block "$switch"
for member in b:6 c:7; do
    name=${member%:*}
    sed -e "s/^name: a/name: $name/; s|/var/lib/kvtool|$name.data|; s|,https://127.*||" \
        -e "/-urls:/s/10.0.0.5/10.0.0.${member#*:}/" /etc/kvtool.yaml >"$name.yaml"
    start "$name" kvtool serve --config-file "$name.yaml"
    members+=($!)
done
for host in 5 6 7; do
    eventually ctl "https://10.0.0.$host:2479" put proxied yes
done
block "$switch" "behind its source"
block "$switch"
endpoint=$(sed 's/.*=//' $manifests/kube-apiserver.yaml)
block "$switch" "can be promoted"
block "$switch" "promoted the standby"
block "$switch"
block "End the source's quorum" "no quorum any more"
stop "$etcd"
ctl "$endpoint" put greeting switched
stop "${members[@]}"
unset KVTOOL_ENDPOINTS KVTOOL_CACERT KVTOOL_CERT KVTOOL_KEY

start source kvtool serve --data-dir old --listen-client-urls http://10.0.0.1:2379
source=$!
eventually etcdctl --endpoints 10.0.0.1:2379 put greeting hello
terminal "A standby in another site"
ready 10.0.0.8:2379
stop "$source"
block "A standby in another site" "may be missing" "raised the revision to" "compacted all history"
[ "$(etcdctl --endpoints 10.0.0.8:2379 get greeting --print-value-only)" = hello ]

etcdctl --endpoints 10.0.0.8:2379 put greeting promoted
terminal "Make the old side a standby"
eventually etcdctl --endpoints 10.0.0.1:2379 get greeting
block "Make the old side a standby" "replaced 1 keys"
[ "$(etcdctl --endpoints 10.0.0.1:2379 get greeting --print-value-only)" = promoted ]
