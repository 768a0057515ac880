# shellcheck shell=bash disable=SC2154
if command -v fdbserver >/dev/null; then
    # These steps imitate FoundationDB's server package.
    mkdir /etc/foundationdb fdb
    echo guide:guide@127.0.0.1:4500 >/etc/foundationdb/fdb.cluster
    start fdbserver fdbserver -p 127.0.0.1:4500 -C /etc/foundationdb/fdb.cluster -d fdb -L fdb
    fdbcli -C /etc/foundationdb/fdb.cluster --timeout 120 --exec 'configure new single memory'
fi
if needs fdbserver "Choose a storage engine"; then
    block "Choose a storage engine" "Configuration changed"
fi
for port in 2379 2479; do
    if needs fdbserver "Start two servers"; then
        terminal "Start two servers"
        ready 127.0.0.1:$port
    fi
done
if needs fdbserver "Start two servers"; then
    block "Start two servers" hello
fi
if needs fdbserver "Restore a backup"; then
    block "Restore a backup" staging
fi
