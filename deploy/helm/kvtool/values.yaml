# docs/guides/kubernetes.md explains how to install and operate this chart.

# A parent chart can name this value in the `condition` of its dependency.
enabled: true
# The objects are named RELEASE-kvtool. Each alias of the chart needs its own nameOverride, which replaces
# "kvtool". A running release cannot change its name.
nameOverride: ""
fullnameOverride: ""
# The chart reads imageRegistry, imagePullSecrets, storageClass, defaultStorageClass and
# compatibility.openshift.adaptSecurityContext (auto, force or disabled).
global: {}
# The changes that `helm upgrade` refuses unless they are listed here: tls, auth, backup, instance,
# addresses, operators and empty.
confirm: []
# Whether the chart uses the names, the defaults and the values (see bitnami.yaml) of Bitnami's etcd chart.
# By default, it does so if it has the alias etcd and gets one of those values. This cannot change later.
bitnami: null
# This has no effect. The Services and policies always select by the label kvtool/cluster.
strictSelectors: null

image:
  # A published chart names its release's image. `packaging/build image` makes localhost/kvtool.
  repository: localhost/kvtool
  # The default is the chart's appVersion.
  tag: ""
  # A digest, such as sha256:..., takes precedence over the tag.
  digest: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# The number of members, or of servers on FoundationDB. Change it with `helm upgrade`.
replicas: 3
# How long a pod that is to stop keeps running while the quorum depends on it.
shutdownWaitSeconds: 3600
# The least number of pods. An upgrade that lowers `replicas` says if it needs this.
keepPods: 0

storage:
  # The prefix of the claims' names. It cannot change later.
  name: data
  size: 10Gi
  # The default is the cluster's default class.
  className: null

# The server fits its caches and buffers to the memory limit.
resources:
  requests: {cpu: 250m, memory: 1Gi}
  limits: {memory: 2Gi}

tls:
  # generated: Helm creates two CAs, for clients and for peers, and keeps them across upgrades.
  # cert-manager: cert-manager creates both and renews the certificates.
  # existing: the Secrets NAME-server, NAME-client and NAME-peer have tls.crt, tls.key and ca.crt.
  # none: traffic is neither encrypted nor authenticated. Only the network policy protects the peer port.
  # The default is generated, or none with `bitnami`.
  mode: ""
  # Whether clients need a certificate. Without one, they need a password (`auth`).
  clientAuth: true
  # With cert-manager, your issuer of the server's and the client's certificate, such as
  # {kind: ClusterIssuer, name: etcd}. Every certificate from its CA is then admitted as a client.
  issuerRef: {}
  # With existing, other names of the Secrets, such as {server: a, client: b, peer: c}.
  secrets: {}
  # Further DNS names and IP addresses for the server's certificate.
  hosts: []
  addresses: []

# With `secret` or `rootPassword`, the servers turn authentication on before they serve a client.
auth:
  # A Secret with the password of the user root, and the key that holds it. `kubectl exec` can log in
  # only if the password ends without a newline.
  secret: ""
  key: password
  # The password itself, from which the chart creates the Secret NAME-root.
  rootPassword: ""

service:
  # Other types expose only the client port. `networkPolicy.clients` must admit the outside clients.
  type: ClusterIP
  annotations: {}

tenants:
  # Each client certificate selects its own instance. That in NAME-client belongs to the operator.
  enabled: false
  # The values of --instance-from, such as kamaji, and of --instances-operators.
  from: client-cert
  operators: [root]
  # Raise this number by one with each change of `enabled` or `from`. Such a change is a short outage.
  change: 0

# What a cluster with empty volumes starts from, instead of backup.url: another archive, or a snapshot
# file in an extra volume. It uses the volume, the credentials and the identity of `backup`.
restore:
  from: ""
  # A moment in the archive, such as 2026-12-26T14:03:00Z. The default is the latest.
  at: ""

# A new cluster can start as a standby, which copies a running etcd or kvtool and passes writes on to it.
# It logs in there with the root password of `auth`. docs/guides/bitnami.md has the steps.
follow:
  # The source's client URL. Remove it after `kvtool promote`.
  url: ""
  # For an https URL, a Secret with ca.crt. With tls.clientAuth, it also needs tls.crt and tls.key.
  tlsSecret: ""

backup:
  # An s3://, gs:// or az:// URL, or /archive with `volume`. Without it, there is no backup.
  url: ""
  # A volume for /archive. Servers and the backup must be able to mount it at the same time.
  volume: {}
  # A Secret with the store's variables, such as AWS_ACCESS_KEY_ID.
  credentialsSecret: ""
  # Whether the cloud's metadata service may be asked for credentials.
  instanceCredentials: false
  # The age public keys. An empty list needs `unencrypted`.
  recipients: []
  unencrypted: false
  keep: 7d
  # Whether a cluster whose volumes are all empty restores the archive.
  restore: true
  # A Secret whose key `identity` has the age secret key for that restore.
  identitySecret: ""
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 1Gi}
  extraArgs: []

# With one of the first two values, the servers keep their data in an existing FoundationDB. The image
# must then have the client library, as the target `foundationdb` of deploy/Dockerfile does.
foundationdb:
  connectionString: ""
  # A ConfigMap whose key `cluster-file` has the connection string. A change of either restarts no pod.
  configMap: ""
  # A Secret with tls.crt, tls.key and ca.crt.
  tlsSecret: ""
  # The default is the namespace and the name of the release.
  instance: ""
  # Whether the installation creates that instance if it is missing. The servers never do.
  createInstance: true
  # Images of other FoundationDB versions, whose client libraries the servers also load. For an upgrade
  # of FoundationDB, kvtool's image has the new library, and this list has the version that still runs,
  # such as foundationdb/foundationdb:7.3.79.
  clientImages: []

networkPolicy:
  enabled: true
  # Who may reach the client port and the metrics port. An empty list allows everyone.
  clients:
    - podSelector: {}
  metrics:
    - podSelector: {}
    - namespaceSelector:
        matchLabels: {kubernetes.io/metadata.name: monitoring}

monitoring:
  # A PodMonitor and the alerts are installed if the cluster has the Prometheus Operator's resources.
  enabled: true
  # kube-prometheus-stack selects them only with {release: NAME}, where NAME is its own release.
  labels: {}

# Further flags of `kvtool serve`, such as --auto-compaction-retention=1h. None may repeat one of the chart's.
extraArgs: []
# The following values apply to all pods, including the backup's.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
podLabels: {}
podAnnotations: {}
# These two are merged into the chart's contexts, which meet the `restricted` Pod Security Standard.
podSecurityContext: {}
containerSecurityContext: {}
clusterDomain: cluster.local
serviceAccountName: ""
priorityClassName: ""
nodeSelector: {}
tolerations: []
# These two apply to the servers. By default, they are spread over nodes. A constraint needs no selector.
affinity: {}
topologySpreadConstraints: []
