# /etc/rancher/k3s/config.yaml on every k3s server. k3s uses an https datastore as it would an etcd.
# Give all servers the same K3S_TOKEN.
datastore-endpoint: https://10.0.0.5:2379,https://10.0.0.6:2379
datastore-cafile: /etc/kvtool/ca.crt
datastore-certfile: /etc/kvtool/client.crt
datastore-keyfile: /etc/kvtool/client.key
