# The settings of kvtool.service. The keys are the flags in `man kvtool-serve`. To check this file:
#
#   kvtool serve --config-file /etc/kvtool.yaml --print-config

data-dir: /var/lib/kvtool
# Set up TLS or authentication before you listen on other addresses.
listen-client-urls: http://127.0.0.1:2379

# kvtool keeps all history unless this is set or a client, such as Kubernetes, compacts.
#auto-compaction-retention: 1h

# For a cluster, set these before the first start. The first start records the members.
# If clients need credentials, the peers need https and peer-trusted-ca-file.
#name: a
#listen-peer-urls: http://10.0.0.5:2380
#initial-cluster: a=http://10.0.0.5:2380,b=http://10.0.0.6:2380,c=http://10.0.0.7:2380
