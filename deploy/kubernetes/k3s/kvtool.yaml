# /etc/kvtool.yaml for the first of the servers in config.yaml. Each needs its own name and address.
name: a
listen-client-urls: https://10.0.0.5:2379

store: fdb
instance: k3s
# Add the user kvtool to the group foundationdb, so that it can update this file.
fdb-cluster-file: /etc/foundationdb/fdb.cluster

# The servers forward writes to each other, so this certificate must also be valid for a client.
cert-file: /etc/kvtool/server.crt
key-file: /etc/kvtool/server.key
trusted-ca-file: /etc/kvtool/ca.crt
client-cert-auth: true
