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
for name in a b c; do
    start $name kvtool serve --config-file $name.yaml
done
block "Run as a systemd service" LEADER
ready "$KVTOOL_ENDPOINTS"
