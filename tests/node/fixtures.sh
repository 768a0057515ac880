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

# make_released_chart DIRECTORY: writes the chart of 0.4.0 to kvtool-0.4.0.tgz, if the history has it.
make_released_chart() {
    git archive --prefix kvtool/ --output "$1/kvtool-0.4.0.tgz" cf98221e:deploy/helm/kvtool ||
        { echo "SKIP the upgrade from the chart of 0.4.0: the checkout lacks its commit" && return 1; }
}
