# The values of Bitnami's etcd chart that this chart knows. templates/_bitnami.tpl applies these tables,
# and the `patternProperties` of values.schema.json admit the keys of `instead`.

# These values set one of ours.
renamed:
  replicaCount: replicas
  persistence.size: storage.size
  persistence.storageClass: storage.className
  serviceAccount.name: serviceAccountName

# These values, and these variables in extraEnvVars, become flags of `kvtool serve`.
flags:
  autoCompactionMode: auto-compaction-mode
  autoCompactionRetention: auto-compaction-retention
  logLevel: log-level
  ETCD_AUTO_COMPACTION_MODE: auto-compaction-mode
  ETCD_AUTO_COMPACTION_RETENTION: auto-compaction-retention
  ETCD_ELECTION_TIMEOUT: election-timeout
  ETCD_HEARTBEAT_INTERVAL: heartbeat-interval
  ETCD_MAX_REQUEST_BYTES: max-request-bytes
  ETCD_MAX_TXN_OPS: max-txn-ops
  ETCD_QUOTA_BACKEND_BYTES: quota-backend-bytes

# The templates read the values that match these patterns, which must have the given type.
read:
  auth.rbac.(create|enabled|allowNoneAuthentication): bool
  auth.rbac.(rootPassword|existingSecret|existingSecretPasswordKey): string
  auth.client.secureTransport: bool
  extraEnvVars: slice
  image.registry: string
  (liveness|readiness|startup)Probe.((initialDelay|period|timeout)Seconds|(success|failure)Threshold): int64|float64
  pdb.create: bool
  service.(client|peer|metrics)PortNameOverride: string
  # The charts of APISIX and Milvus keep these settings of their own among Bitnami's.
  auth.tls.(enabled|verify): bool
  auth.tls.(existingSecret|certFilename|certKeyFilename|sni): string
  name|prefix|timeout: .*

# These values are accepted only with the setting that describes what this chart does.
fixed:
  auth.token.enabled: false
  auth.token.type: simple
  disasterRecovery.enabled: false
  livenessProbe.enabled: true
  persistence.accessMode: ReadWriteOnce
  persistence.accessModes: [ReadWriteOnce]
  persistence.enabled: true
  podAntiAffinityPreset: soft
  preUpgradeJob.enabled: false
  readinessProbe.enabled: true
  removeMemberOnContainerTermination: false
  service.peerPort: 2380
  service.port: 2379
  service.ports.client: 2379
  service.ports.peer: 2380
  serviceAccount.create: false
  startFromSnapshot.enabled: false
  startupProbe.enabled: true
  volumePermissions.enabled: false

# Every other value at or below these keys is an error with this advice, unless it is empty.
instead:
  auth.client auth.peer auth.tls: use tls.mode, tls.secrets and tls.clientAuth
  auth.rbac: use auth.rootPassword or auth.secret, whose names with Bitnami's values are auth.rbac.rootPassword and auth.rbac.existingSecret
  auth.token: use --auth-token in extraArgs
  autoCompactionMode autoCompactionRetention logLevel image.debug args command configuration existingConfigmap initialClusterToken: use extraArgs
  commonAnnotations commonLabels: use podAnnotations and podLabels
  disasterRecovery: use backup.url
  extraEnvVars extraEnvVarsCM extraEnvVarsSecret: use extraEnv, or extraArgs for the server's settings
  image.registry: use image.repository
  livenessProbe readinessProbe startupProbe: remove it, because the servers always have their three probes
  metrics: use monitoring.enabled and monitoring.labels
  name prefix timeout: remove it, or use nameOverride for the name
  networkPolicy.allowExternal networkPolicy.extraIngress: use networkPolicy.clients
  nodeAffinityPreset podAffinityPreset podAntiAffinityPreset: use affinity
  pdb: remove it, because the disruption budget always allows one unavailable pod
  persistence persistentVolumeClaimRetentionPolicy: use storage.size and storage.className, because every member has a volume that outlives it
  replicaCount initialClusterState preUpgradeJob removeMemberOnContainerTermination: use replicas, because the cluster manages its own members
  resourcesPreset: use resources
  service.port service.peerPort service.ports service.nodePorts containerPorts: use service.type, and the ports 2379 and 2380
  service.clientPortNameOverride service.peerPortNameOverride service.metricsPortNameOverride: remove it, because every port has an appProtocol
  serviceAccount: use serviceAccountName
  startFromSnapshot: use restore.from
  terminationGracePeriodSeconds: use shutdownWaitSeconds
  volumePermissions: use podSecurityContext.fsGroup
