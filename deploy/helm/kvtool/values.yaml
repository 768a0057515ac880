# docs/guides/kubernetes.md explains how to install and operate this chart.

image:
  # kvtool is in no registry. `packaging/build image` makes an image with this name.
  repository: localhost/kvtool
  # The default is the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# The number of members, or of servers on FoundationDB. Change it with `helm upgrade`.
replicas: 3
# The number of pods, while `replicas` drops to half of the members or fewer. The old members must
# still vote for their own removal.
keepPods: 0

storage:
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
  # none: traffic is neither encrypted nor authenticated.
  mode: generated
  # Further DNS names and IP addresses for the server's certificate.
  hosts: []
  addresses: []

tenants:
  # Each client certificate selects its own instance. That in NAME-client belongs to the operator.
  enabled: false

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
  # A ConfigMap whose key `cluster-file` has the connection string.
  configMap: ""
  # A Secret with tls.crt, tls.key and ca.crt.
  tlsSecret: ""
  # The default is the namespace and the name of the release.
  instance: ""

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
  labels: {}

# Further flags of `kvtool serve`, such as --auto-compaction-retention=1h.
extraArgs: []
clusterDomain: cluster.local
serviceAccountName: ""
priorityClassName: ""
nodeSelector: {}
tolerations: []
affinity: {}
podAnnotations: {}
