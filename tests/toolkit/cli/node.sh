#!/usr/bin/env bash
# Checks --node and the default endpoint. It must run in mount, network and PID namespaces of its own.
# Usage: node.sh KVTOOL CA CERTIFICATE KEY
set -euxo pipefail
[ $$ = 1 ]
kvtool=$1 ca=$2 certificate=$3 key=$4
ip link set lo up
mount -t tmpfs none /etc
mount -t tmpfs none /var/lib

# refuses TEXT ARGUMENT...: expects a usage error that contains TEXT.
refuses() {
  local code=0 said
  said=$("$kvtool" "${@:2}" 2>&1) || code=$?
  [[ $code = 2 && $said = *"$1"* ]]
}

# certificates DIRECTORY CA CLIENT
certificates() {
  install -D "$ca" "$1/$2.crt"
  install "$certificate" "$1/$3.crt"
  install "$key" "$1/$3.key"
}

refuses "found no etcd" get a --node
k3s=/var/lib/rancher/k3s/server
mkdir -p $k3s
"$kvtool" serve --store memory --cert-file "$certificate" --key-file "$key" --trusted-ca-file "$ca" \
  --listen-client-http-urls https://127.0.0.1:2382 --listen-metrics-urls http://127.0.0.1:2381 \
  --listen-client-urls https://127.0.0.1:2379,https://127.0.0.1:3379,unix://$k3s/kine.sock &
until "$kvtool" --node put a -- -1; do
  [ $SECONDS -lt 120 ]
  sleep 0.1
done
rm $k3s/kine.sock
for name in k3s rke2; do
  mkdir -p /var/lib/rancher/$name/server/db/etcd/member
  certificates /var/lib/rancher/$name/server/tls/etcd server-ca client
  [ "$("$kvtool" get --node=$name a --print-value-only)" = -1 ]
done
until [[ $("$kvtool" doctor --node=k3s --interval 100ms -o json) = *'"not_checked": []'* ]]; do
  [ $SECONDS -lt 120 ]
done
echo wanted | "$kvtool" put b --node k3s
[ "$("$kvtool" --node rke2 get b --print-value-only)" = wanted ]
[ "$("$kvtool" del 0 --node k3s)" = 0 ]
refuses "follows --node" del 0 --node k0s
refuses "--node=k3s or --node=rke2" member list --node
rm -r /var/lib/rancher

certificates /etc/kubernetes/pki/etcd ca healthcheck-client
install -D /dev/null /etc/kubernetes/manifests/etcd.yaml
[[ $("$kvtool" status --node) = *:2379* ]]
echo "spec: {containers: [{command: [kube-apiserver, '--etcd-servers=https://127.0.0.1:3379',
  --etcd-cafile=$ca, --etcd-certfile=$certificate, --etcd-keyfile=$key]}]}" \
  >/etc/kubernetes/manifests/kube-apiserver.yaml
[[ $(KVTOOL_ENDPOINTS=127.0.0.1:1 "$kvtool" status --node) = *:3379* ]]
[[ $("$kvtool" status --node --endpoints 127.0.0.1:2379) != *:3379* ]]

export ETCDCTL_ENDPOINTS=127.0.0.1:1 KVTOOL_CACERT=$ca KVTOOL_CERT=$certificate KVTOOL_KEY=$key
[[ $("$kvtool" del a --dial-timeout 1s 2>&1) = *127.0.0.1:1* ]]
[ "$("$kvtool" del a --node 2>&1)" = 1 ]
