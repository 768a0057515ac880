etcd:
  enabled: true
  replicaCount: 3
  auth: {rbac: {create: true}}
  service: {port: 2379}
  autoCompactionMode: revision
  autoCompactionRetention: 1000000
  extraEnvVars: [{name: ETCD_QUOTA_BACKEND_BYTES, value: "3000000000"}]
externalEtcd: {}
