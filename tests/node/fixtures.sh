# shellcheck shell=bash
# Builds the charts that tests/node/run and .ci/check-deploy install besides ours.

# make_parents DIRECTORY: writes the charts app-etcd and app-kvtool, which differ in their dependency.
make_parents() {
    local dependency parent
    for dependency in tests/kubernetes/charts/etcd deploy/helm/kvtool; do
        parent=$1/app-${dependency##*/}
        mkdir -p "$parent/charts"
        cp -R tests/kubernetes/charts/app/. "$parent"
        cp -R $dependency "$parent/charts"
        sed -i "s/{name: etcd/{name: ${dependency##*/}/" "$parent/Chart.yaml"
    done
}
