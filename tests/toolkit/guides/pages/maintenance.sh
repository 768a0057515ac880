# shellcheck shell=bash disable=SC2154
pki=/etc/kubernetes/pki/etcd snapshots=/var/backups/etcd
mkdir -p $pki /etc/systemd/system
rm -rf $snapshots
certificate $pki/ca
certificate $pki/server $pki/ca
certificate $pki/healthcheck-client $pki/ca

server=(kvtool serve)
for etcd in etcd etcd37; do
    if command -v $etcd >/dev/null; then server=("$etcd"); fi
done
start server "${server[@]}" --data-dir data --client-cert-auth --trusted-ca-file $pki/ca.crt \
    --cert-file $pki/server.crt --key-file $pki/server.key \
    --listen-client-urls https://127.0.0.1:2379 --advertise-client-urls https://127.0.0.1:2379
connection=(--endpoints https://127.0.0.1:2379 --cacert "$pki/ca.crt"
    --cert "$pki/healthcheck-client.crt" --key "$pki/healthcheck-client.key")
eventually kvtool status --check "${connection[@]}"

# The history has 4 MB, and a run of two hours ago has noted its last revision.
for _ in {1..4}; do
    head -c 1000000 /dev/urandom | kvtool put large "${connection[@]}"
done
kvtool put large small "${connection[@]}"
curl -fsS --cacert $pki/ca.crt --cert $pki/healthcheck-client.crt --key $pki/healthcheck-client.key \
    https://127.0.0.1:2379/v3/lease/grant \
    --data "{\"ID\": \"$((0x6b76000000000000 + 6))\", \"TTL\": $((EPOCHSECONDS - 7200))}"

# This systemctl runs a service's command with its variables.
cat >/run/bin/systemctl <<'END'
#!/bin/sh
[ "$1" = start ] || exit 0
exec env $(sed -n 's/^\(Environment\|ExecStart\)=//p' "/etc/systemd/system/$2")
END
chmod +x /run/bin/systemctl

block "The script"
mkdir -p $snapshots
touch $snapshots/snapshot-2020010{1..8}T000000Z.db.zst
block "A systemd timer" "compacted to revision 6"
[ "${server[0]}" = kvtool ] || shows defragmented
grep "problem_count: 0" $snapshots/check.yaml
kept=("$snapshots"/snapshot-*)
[ "${#kept[@]} ${kept[0]##*/}" = "8 snapshot-20200102T000000Z.db.zst" ] || fail "kept ${kept[*]}"
kvtool dump --snapshot "${kept[7]}" --rev 2 --keys-only | grep large
if command -v systemd-analyze >/dev/null; then
    problems=$(systemd-analyze verify --man=no /etc/systemd/system/kvtool-maintenance.* 2>&1)
    [[ $problems != *kvtool-maintenance* ]] || fail "$problems"
fi

# The container's command runs with its variables, and with its ConfigMap in place.
block "A Kubernetes CronJob"
install -D kvtool-maintenance "$(sed -n 's/.*name: script, mountPath: \(.*\)}/\1/p' cronjob.yaml)/kvtool-maintenance"
mapfile -t variables < <(sed -n 's/.*{name: \(.*\), value: "\?\([^"]*\)"\?}/\1=\2/p' cronjob.yaml)
read -r -a command < <(sed -n 's/.*command: \[\(.*\)\]/\1/p' cronjob.yaml | tr -d ,)
env "${variables[@]}" "${command[@]}" >"$output" 2>errors
shows "already compacted" little-to-gain
[ ! -s errors ] || fail "a routine run has printed to stderr: $(cat errors)"

# A cluster whose revision has gone back replaces no snapshot.
echo 7 >$snapshots/revision
kept=("$snapshots"/snapshot-*)
if env "${variables[@]}" "${command[@]}" 2>errors; then fail "a lower revision was accepted"; fi
grep "went back to 6" errors
ls "${kept[@]}"

needs rclone "Keep the snapshots in an object store" || exit 0
mkdir -p store/backups
start store rclone serve s3 store --auth-key test,secret --addr 127.0.0.1:9000
eventually curl -s http://127.0.0.1:9000
export "${variables[@]}" AWS_ENDPOINT_URL=http://127.0.0.1:9000
export AWS_ACCESS_KEY_ID=test AWS_SECRET_ACCESS_KEY=secret
job "Keep the snapshots in an object store" "saved s3://backups/prod/" "revision 6"
