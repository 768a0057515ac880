# shellcheck shell=bash disable=SC2154
# The blocks restart a member with the same program. `tests/cluster/upgrade` mixes real releases.
members=a=http://10.0.0.5:2380,b=http://10.0.0.6:2380,c=http://10.0.0.7:2380
start_member() {
    start "$1" kvtool serve --name "$1" --data-dir "$1" --initial-cluster $members \
        --listen-client-urls "http://$2:2379" --listen-peer-urls "http://$2:2380"
}
# These functions stand in for the package and systemd. The program `sudo` would not find them.
sudo() {
    "$@"
}
apt() {
    [ "$1" = install ] || fail "the test does not imitate apt $*"
}
systemctl() {
    [ "$*" = "restart kvtool" ] || fail "the test does not imitate systemctl $*"
    stop "$first"
    start_member a 10.0.0.5
}

start_member a 10.0.0.5
first=$!
start_member b 10.0.0.6
start_member c 10.0.0.7
ready 10.0.0.5:2379,10.0.0.6:2379,10.0.0.7:2379

block "Upgrade a cluster" "saved before-upgrade.db"
block "Upgrade a cluster" ok
# On a busy machine, another member may not know the new leader yet.
ready 10.0.0.5:2379,10.0.0.6:2379,10.0.0.7:2379
block "Upgrade a cluster" http://10.0.0.7:2379 KVTOOL
