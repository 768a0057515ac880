# shellcheck shell=bash disable=SC2016
# Changes the chart's release while a client writes. The cluster's DNS caches its records for 30 seconds.
: "${work:?}"

chart='/shared/deploy/helm/kvtool --set resources.requests.cpu=10m,backup.resources.requests.cpu=10m'
# An election takes up to two seconds, and the writer gives up a request after two more.
gap_max_ms=${KVTOOL_NODE_GAP_MS:-5000}

# Boots the machine a with Kubernetes on etcd.
start_kubernetes() {
    boot a 5
    prepare_node a 10.0.0.5 10.244.0.0/16
    on a "${install_package:?}"
    kubeadm_init a 10.0.0.5 10.0.0.5:6443 10.244.0.0/16 10.96.0.0/24 localhost
    start_addons a 10.0.0.5
    add_volumes a 6
}

# change VALUES: upgrades the release.
change() {
    on a "helm upgrade kvtool $chart --reuse-values --set '$1' >/dev/null"
}

# has_pods COUNT: succeeds if that many servers are ready and up to date, and no others exist.
has_pods() {
    on a "kubectl rollout status statefulset/kvtool --timeout 1s
        kubectl get pods --no-headers --selector app.kubernetes.io/name=kvtool >pods
        [ \$(wc -l <pods) = $1 ] && [ \$(grep -c '1/1 *Running' pods) = $1 ]"
}

# Starts a client that writes through the Service, and records each acknowledged write with its time.
start_writer() {
    on a 'cat >writer && chmod +x writer' <<'SCRIPT'
#!/bin/bash
for ((number = 0; ; number++)); do
    /client put "written/$number" x >/dev/null 2>>/refused && echo "written/$number $(date +%s%3N)" >>/acknowledged
    sleep 0.1
done
SCRIPT
    on a 'systemd-run --unit writer /writer'
    eventually on a '[ -s acknowledged ]'
}

# make_client FLAGS: writes the script /client, which runs etcdctl on the Service.
make_client() {
    on a "echo \"\$(kubectl get service kvtool -o jsonpath='{.spec.clusterIP}') kvtool\" >>/etc/hosts
        printf '#!/bin/sh\\nexec etcdctl --command-timeout 2s %s \"\$@\"\\n' '$1' >client && chmod +x client"
}

# check_writes WHAT: fails if a write is lost, or if the writes have paused since the last call.
check_writes() {
    local gap
    gap=$(on a 'touch checked && tail -n +$(($(<checked) + 0)) acknowledged | cut -d " " -f 2; date +%s%3N
        wc -l <acknowledged >checked' | awk 'NR > 1 && $1 - last > gap { gap = $1 - last } { last = $1 } END { print gap }')
    echo "NOTE the longest pause in the writes during $1 was $gap ms"
    on a 'cut -d " " -f 1 acknowledged | sort >expected && /client get --prefix written/ --keys-only | sort >found
        echo "NOTE $(wc -l <expected) writes were acknowledged" && [ -z "$(comm -23 expected found)" ]'
    [ "$gap" -le "$gap_max_ms" ]
}

# Rolling restarts and resizes lose no write and cause no pause, and the backup reaches an S3 server.
check_upgrades() {
    local round variables='AWS_ACCESS_KEY_ID=test AWS_SECRET_ACCESS_KEY=secret AWS_ENDPOINT_URL=http://10.0.0.5:8333'
    make_images
    start_kubernetes
    on a "mkdir s3 && systemd-run --unit s3 env $variables /shared/bin/weed server -dir=/s3 -ip=10.0.0.5 \
        -master.telemetry=false -master.peers=none -volume.max=100 -s3 -s3.port.iceberg=0"
    patiently on a 'curl --fail --form "file=text;filename=ready" http://10.0.0.5:8888/buckets/backups/'
    # SeaweedFS can keep two cores busy while it is idle.
    on a 'systemctl set-property --runtime s3 CPUQuota=15%'
    on a "kubectl create secret generic archive-store --from-env-file <(printf '%s\\n' $variables)
        helm install kvtool $chart --set backup.url=s3://backups/prod,backup.unencrypted=true \
            --set backup.credentialsSecret=archive-store"
    patiently has_pods 3
    on a 'for file in ca.crt tls.crt tls.key; do
        kubectl get secret kvtool-client -o "jsonpath={.data.${file/./\\.}}" | base64 --decode >$file; done'
    make_client '--endpoints https://kvtool:2379 --cacert /ca.crt --cert /tls.crt --key /tls.key'
    start_writer
    on a "! helm upgrade kvtool $chart"

    for round in $(seq "${KVTOOL_NODE_RESTARTS:-10}"); do
        change "podAnnotations.round=r$round"
        patiently has_pods 3
    done
    check_writes 'the rolling restarts'

    change replicas=5
    patiently has_pods 5
    change replicas=3
    sleep 5
    change replicas=2
    patiently has_pods 2
    patiently has_members 2
    check_writes 'two resizes within seconds'

    # A rollback skips the chart's checks, as Argo CD does.
    change replicas=3
    patiently has_pods 3
    on a 'pkill -STOP --full "^kvtool serve --name=kvtool-1" && helm rollback kvtool'
    sleep 20
    on a 'pkill -CONT --full "^kvtool serve --name=kvtool-1"'
    patiently has_pods 2
    patiently has_members 2
    gap_max_ms=$((3 * gap_max_ms)) check_writes 'a shrink with a member down, which the Service keeps until its probe fails'

    change replicas=3
    patiently has_pods 3
    change replicas=1
    patiently has_pods 1
    has_members 1
    check_writes 'a shrink from three members to one'

    # The volume is lost, and the new release has a password instead of certificates.
    on a 'systemctl stop writer && /client put last x'
    patiently on a "env $variables kvtool dump --backup s3://backups/prod --prefix last | grep last"
    on a "helm uninstall kvtool --cascade foreground
        kubectl wait --for delete statefulset/kvtool deployment/kvtool-backup --timeout 2m
        find /volumes -mindepth 2 -delete
        sed -i /kvtool/d /etc/hosts
        helm install kvtool $chart --set tls.mode=none,auth.rootPassword=secret,restore.from=s3://backups/prod \
            --set backup.url=s3://backups/copy,backup.unencrypted=true \
            --set backup.credentialsSecret=archive-store"
    patiently has_pods 3
    make_client '--endpoints kvtool:2379 --user root:secret'
    eventually on a '/client get last | grep last'
    on a '! etcdctl --endpoints kvtool:2379 get last'
    on a 'kubectl exec kvtool-0 -- kvtool status --cluster --check
        /client get --prefix written/ --keys-only | sort | comm -23 expected - | cmp /dev/null'
    patiently on a "env $variables kvtool dump --backup s3://backups/copy --prefix last | grep last"
}

# start_fdbserver PORT: runs FoundationDB on the machine a, in a directory of that name.
start_fdbserver() {
    on a "mkdir -p fdb/$1 && systemd-run --unit fdb-$1 /shared/fdb/fdbserver \
        --cluster-file /fdb/cluster-file --public-address 10.0.0.5:$1 --datadir /fdb/$1 --logdir /fdb/$1"
}

# The chart creates its instance, loads a second client library, and follows the coordinators.
check_foundationdb() {
    local library fdbcli='/shared/fdb/fdbcli -C /fdb/cluster-file --timeout 120 --exec'
    local containers='kubectl get pods kvtool-0 kvtool-1 -o "jsonpath={.items[*].status.containerStatuses[*].containerID}"'
    needs 'the chart on FoundationDB' fdbserver fdbcli || return 0
    library=$(IFS=: && for directory in ${LD_LIBRARY_PATH:-} /usr/lib; do ls "$directory/libfdb_c.so" 2>/dev/null && break; done)
    install -D -t "$work/shared/fdb" "$(command -v fdbserver)" "$(command -v fdbcli)"
    with_libraries "$work/shared/fdb" "$work/shared/fdb/fdbserver"
    make_images
    image kvtool:foundationdb "${binary:?}" "$library"
    image cp:foundationdb "$(type -P cp)" "$library"
    start_kubernetes
    on a 'cp --update=none /shared/fdb/lib* /usr/lib/*-linux-gnu/
        mkdir fdb && echo test:test@10.0.0.5:4500 >fdb/cluster-file'
    start_fdbserver 4500
    on a "$fdbcli 'configure new single ssd'
        helm install kvtool $chart --set image.tag=foundationdb,containerSecurityContext.runAsUser=10001 \
            --set replicas=2,tls.mode=none,foundationdb.connectionString=\$(<fdb/cluster-file) \
            --set 'foundationdb.clientImages={localhost/cp:foundationdb}'"
    patiently has_pods 2
    make_client '--endpoints kvtool:2379'
    eventually on a '/client put greeting hello'

    # The servers miss the move, and the old coordinator is gone. Pausing them would not be enough,
    # because the old coordinator's last message can wait in a socket, and names the new one.
    on a 'iptables --insert OUTPUT --destination 10.244.0.0/16 --protocol tcp --source-port 4500 --jump DROP'
    on a "$containers >before && grep containerd before"
    start_fdbserver 4501
    on a "$fdbcli 'exclude FORCE 10.0.0.5:4500'
        $fdbcli 'coordinators 10.0.0.5:4501'
        systemctl stop fdb-4500"
    change "foundationdb.connectionString=$(on a 'grep -v "^#" fdb/cluster-file')"
    patiently on a '/client get greeting | grep hello'
    patiently has_pods 2
    # The client library of 7.3 may read the new file before kvtool does, and then nothing is logged.
    on a "$containers | cmp before -"

    on a "$fdbcli 'writemode on; clearrange \"\" \\xff' && kubectl delete pod kvtool-0"
    patiently on a 'kubectl logs kvtool-0 | grep "FoundationDB has no instance"'
    on a "! /client get greeting 2>/dev/null && ! $fdbcli 'getrangekeys \"\" \\xff 1' | grep '^\`'"
}
