# shellcheck shell=bash disable=SC2154
# The package is installed, and its service has never run.
install_package() {
    rm -rf /var/lib/kvtool
    "$root/packaging/debian/postinst" configure >/dev/null
    cp "$root/deploy/systemd/kvtool.yaml" /etc/
}
# These functions stand in for systemd. The program `sudo` would not find the second one.
sudo() {
    "$@"
}
systemctl() {
    case $* in
    "enable --now kvtool") start_service ;;
    "stop k3s") stop "$k3s" ;;
    *) fail "the test does not imitate systemctl $*" ;;
    esac
}

install_package
start source kvtool serve --data-dir source --listen-client-urls http://10.0.0.5:2379
ready 10.0.0.5:2379
etcdctl --endpoints 10.0.0.5:2379 put greeting hello
block Steps "would copy a snapshot"
terminal Steps
eventually grep -qi 'following\|caught up' "$output"
kill $!
wait $!
shows "the hashes match"
block Steps
service=$!
ready 127.0.0.1:2379
[ "$(etcdctl get greeting --print-value-only)" = hello ]
etcdctl put greeting written
stop "$service"

kine=${KVTOOL_TEST_KINE:-$(command -v kine-current || true)}
[ -z "$kine" ] || ln -s "$kine" /run/bin/kine
if needs kine "From kine and k3s"; then
    install_package
    server=/var/lib/rancher/k3s/server
    mkdir -p $server/db
    start k3s kine --endpoint sqlite://$server/db/state.db \
        --listen-address unix://$server/kine.sock --metrics-bind-address 0
    k3s=$!
    eventually etcdctl --endpoints unix://$server/kine.sock get /registry/health
    block "From kine and k3s"
    systemctl enable --now kvtool
    ready 127.0.0.1:2379
    [ -n "$(etcdctl get /registry/health)" ]
fi
