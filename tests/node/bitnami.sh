# shellcheck shell=bash disable=SC2016
# Follows docs/guides/bitnami.md while a client writes. tests/kubernetes/charts has the stand-ins for Bitnami's chart
# and for an application's.
: "${work:?}"

# step HEADING NUMBER: runs a block of that guide or of back-to-etcd.md, with the variables in the machine's file /variables.
step() {
    local commands
    commands=$(block bitnami "$1" "$2" || block back-to-etcd "$1" "$2")
    on a "source /variables
$commands"
}

# Gives the writer the endpoint that the application's chart has rendered.
reconfigure() {
    on a 'kubectl get configmap shop-app -o "jsonpath={.data.endpoint}" >endpoint.new && mv endpoint.new endpoint'
}

# check_store WHAT: checks the writes, and that the users and their permissions still apply.
check_store() {
    sleep 3
    check_writes "$1"
    on a '{ /client put other x 2>&1 || true; } | grep "permission denied"
        { etcdctl --endpoints $(<endpoint) get other 2>&1 || true; } | grep "user name is empty"
        etcdctl --endpoints $(<endpoint) --user root:root-secret lease list | grep "found 1 lease"' >/dev/null
}

# Boots the machine a with everything that the guide needs.
prepare_bitnami() {
    make_images
    image etcdutl:3.7.5 "$(command -v etcdutl37)"
    make_parents "$work/shared"
    start_kubernetes
    add_volumes a 16
    # The node advertises too little CPU for the default requests of several clusters.
    sed -i 's/cpu: 250m/cpu: 10m/' "$work"/shared/{deploy/helm,app-kvtool/charts}/kvtool/values.yaml
    on a 'kubectl patch pv volume-16 --patch "spec: {accessModes: [ReadWriteMany]}"
        printf "nameserver 10.0.0.5\nsearch default.svc.cluster.local\n" >/etc/resolv.conf
        cat >variables' <<EOF
$(block bitnami 'Move a running release' 1 | grep -v ^kubectl)
APP_CHART=/shared/app-etcd BITNAMI_CHART=/shared/app-etcd/charts/etcd STORE=shop-etcd
CHART=/shared/deploy/helm/kvtool IMAGE=localhost/kvtool TAG=${version:?}
EOF
}

# Gives the release's etcd a lease and two users, and starts the writer as one of them.
start_application() {
    reconfigure
    patiently on a 'etcdctl --endpoints $(<endpoint) endpoint health'
    on a 'for command in "lease grant 9000" "user add root:root-secret" "user grant-role root root" "role add app" \
            "role grant-permission app readwrite written/ --prefix" "user add app:app-secret" \
            "user grant-role app app" "auth enable"; do etcdctl --endpoints $(<endpoint) $command; done
        cat >client && chmod +x client' <<'SCRIPT'
#!/bin/bash
exec etcdctl --command-timeout 2s --endpoints "$(</endpoint)" --user app:app-secret "$@"
SCRIPT
    start_writer
}

# Stops where the guide begins, for a reader who wants to follow it by hand.
check_playground() {
    prepare_bitnami
    on a 'helm install shop /shared/app-etcd --wait'
    start_application
    echo "Enter the node with: nsenter --all --root --wd --target $(<"$work/a.pid") env -i HOME=/root" \
        "PATH=/usr/bin:/shared/bin KUBECONFIG=/etc/kubernetes/admin.conf bash --rcfile /variables"
    echo "To stop it, run \`touch /finished\` there."
    until on a '[ -e finished ]'; do sleep 5; done
}

# A tool without `lookup` changes the dependency by force. No empty store comes up, and etcd keeps its data.
change_too_early() {
    local render='helm template shop --set etcd.auth.rbac.rootPassword=root-secret'
    on a "! helm upgrade shop /shared/app-kvtool"
    on a "$render /shared/app-kvtool >early.yaml && ! kubectl apply --dry-run=server --filename early.yaml 2>/dev/null"
    on a "kubectl delete statefulset shop-etcd --cascade=foreground
        helm uninstall shop --wait && kubectl create --filename early.yaml"
    patiently on a 'for pod in shop-etcd-{0,1,2}; do kubectl logs $pod | grep "etcd.* data directory"; done'
    on a '! /client get written/0 2>/dev/null'
    on a 'kubectl delete --filename early.yaml --cascade=foreground && helm install shop /shared/app-etcd --wait'
    patiently on a '/client get written/0'
    gap_max_ms=600000 check_store 'a forced change of the dependency'
}

# Moves to the release kvtool, after a first attempt that is undone.
move_out() {
    local heading='Move a running release'
    on a "source /variables && ETCD=missing
$(block bitnami "$heading" 2) || ! kubectl get secret kvtool-root"
    step "$heading" 2
    step "$heading" 3
    reconfigure
    check_store 'the move to the standby'
    # The application's pods would move during the block's upgrade.
    on a 'echo shop-etcd:2379 >endpoint'
    step 'Before the promotion' 1
    check_store 'the way back before the promotion'

    step "$heading" 2
    if step "$heading" 4; then return 1; fi
    step "$heading" 3
    reconfigure
    step "$heading" 4
    on a '! helm rollback shop 1'
    if step 'Before the promotion' 1; then return 1; fi
    check_store 'the promotion'
}

# move_in CHART: moves on into the dependency of that chart.
move_in() {
    on a "echo APP_CHART=$1 >>variables"
    step 'Move on into the dependency' 1
    reconfigure
    step 'Move on into the dependency' 2
    on a '! helm rollback shop'
    check_store 'the move into the dependency'
    patiently on a 'etcdctl --endpoints shop-etcd-2.shop-etcd-headless:2379 --user app:app-secret get written/0'
}

move_back() {
    on a 'systemctl stop writer'
    step 'After the promotion' 1
    step 'After the promotion' 2 || on a 'kubectl get pods,pvc,events
        kubectl logs --selector app.kubernetes.io/instance=back --all-containers --prefix; false'
    step 'After the promotion' 3
    reconfigure
    gap_max_ms=600000 check_store 'the way back after the promotion'
    on a '/client put written/last x'
}

check_bitnami() {
    prepare_bitnami
    on a 'helm install shop /shared/app-etcd --wait'
    start_application
    change_too_early
    move_out
    move_in /shared/app-kvtool
    move_back
}
