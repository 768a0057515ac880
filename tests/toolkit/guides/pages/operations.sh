# shellcheck shell=bash disable=SC2154
mkdir /etc/kvtool
for ca in ca peer-ca; do
    certificate /etc/kvtool/$ca
done
certificate /etc/kvtool/server /etc/kvtool/ca
certificate /etc/kvtool/client /etc/kvtool/ca
certificate /etc/kvtool/peer /etc/kvtool/peer-ca

# The members use the page's config file, b and c with their own names, addresses and directories.
awk '/^```/ { inside = ($0 == "```yaml" && !seen++); next } inside' "$page" >a.yaml
for member in b:6 c:7; do
    sed "/^initial-cluster/!s/10.0.0.5/10.0.0.${member#*:}/; s/^name: a/name: ${member%:*}/
        s|/var/lib/kvtool|${member%:*}|" a.yaml >"${member%:*}.yaml"
done
start_members() {
    members=()
    for name in a b c; do
        start $name kvtool serve --config-file $name.yaml
        members+=($!)
    done
    ready "$KVTOOL_ENDPOINTS"
}

block "Run as a systemd service"
start_members
block "Back up and restore"

accepts_members https://10.0.0.8:2380
fill ID "$(member_id 10.0.0.7)"
block "Replace a member" --initial-cluster
stop "${members[@]:0:2}"

log=$(find /var/lib/kvtool -name '*.raftlog' | sort | tail -n 1)
fill FILE "$log"
fill OFFSET "$(stat --format %s "$log")"
block "Recover from a corrupt log"

unset "${!KVTOOL_@}" "${!ETCDCTL_@}"
export KVTOOL_ENDPOINTS=http://10.0.0.1:2379 ETCDCTL_ENDPOINTS=http://10.0.0.1:2379
start single kvtool serve --data-dir single --listen-client-urls "$KVTOOL_ENDPOINTS"
ready "$KVTOOL_ENDPOINTS"
etcdctl put /no/longer/needed/key value
block "Recover from a full disk" "compacted to revision 3"
