# A Raft cluster of three members. Clients in the same namespace connect to http://kvtool:2379,
# without TLS or authentication. Set the image before you apply this file.
#
# To resize the cluster, change both `size` and `replicas`. See docs/guides/kubernetes.md.
# The script `render` writes this file from the Helm chart.
---
# This policy has an effect only if the cluster's network plugin enforces policies.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: kvtool
spec:
  podSelector:
    matchLabels: {kvtool/cluster: "kvtool"}
    matchExpressions:
      - {key: app.kubernetes.io/name, operator: In, values: [kvtool, kvtool-backup]}
  ingress:
    - ports: [{port: 2379}, {port: 2380}]
      from:
        - podSelector:
            matchLabels: {"app.kubernetes.io/name":"kvtool","kvtool/cluster":"kvtool"}
    - ports: [{port: 2379}]
      from:
        - podSelector:
            matchLabels: {"app.kubernetes.io/name":"kvtool-backup","kvtool/cluster":"kvtool"}
    - ports: [{port: 2379}]
      from: [{"podSelector":{}}]
    - ports: [{port: 2381}]
      from: []
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: kvtool
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {"app.kubernetes.io/name":"kvtool","kvtool/cluster":"kvtool"}
---
# The servers read this again while they run, so a change restarts no pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: kvtool
data:
  size: "3"
---
apiVersion: v1
kind: Service
metadata:
  name: kvtool
spec:
  type: ClusterIP
  ipFamilyPolicy: PreferDualStack
  selector: {"app.kubernetes.io/name":"kvtool","kvtool/cluster":"kvtool"}
  # Istio reads appProtocol. The client port carries both gRPC and HTTP/1, so a mesh must pass it on as TCP.
  ports:
    - {name: client, port: 2379, appProtocol: tcp}
    - {name: metrics, port: 2381, appProtocol: http}
---
apiVersion: v1
kind: Service
metadata:
  name: kvtool-members
spec:
  clusterIP: None
  # The members must find each other before any of them can be ready.
  publishNotReadyAddresses: true
  selector: {"app.kubernetes.io/name":"kvtool","kvtool/cluster":"kvtool"}
  ports:
    - {name: client, port: 2379, appProtocol: tcp}
    - {name: peer, port: 2380, appProtocol: tcp}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kvtool
  # The next upgrade compares its values with these.
  annotations:
    kvtool/chart: "kvtool"
    kvtool/tls-mode: none
    kvtool/hosts: ""
spec:
  serviceName: kvtool-members
  replicas: 3
  # A member is ready only with a quorum, so the pods must start together.
  podManagementPolicy: Parallel
  # This selector cannot change. It may match other pods, but a StatefulSet manages only those named after it.
  selector:
    matchLabels: {app.kubernetes.io/name: kvtool}
  template:
    metadata:
      labels: {"app.kubernetes.io/name":"kvtool","kvtool/cluster":"kvtool"}
    spec:
      automountServiceAccountToken: false
      # Service links would add KVTOOL_* variables that are not settings.
      enableServiceLinks: false
      securityContext: {"fsGroup":10001,"fsGroupChangePolicy":"OnRootMismatch","runAsNonRoot":true,"seccompProfile":{"type":"RuntimeDefault"}}
      terminationGracePeriodSeconds: 3630
      topologySpreadConstraints:
        - {"labelSelector":{"matchLabels":{"app.kubernetes.io/name":"kvtool","kvtool/cluster":"kvtool"}},"maxSkew":1,"topologyKey":"kubernetes.io/hostname","whenUnsatisfiable":"ScheduleAnyway"}
      containers:
        - name: kvtool
          image: "registry.example/kvtool:0.9.0"
          imagePullPolicy: IfNotPresent
          securityContext: {"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"readOnlyRootFilesystem":true}
          # The address 0.0.0.0 includes IPv6.
          args:
            - serve
            - --name=$(POD)
            - --listen-client-urls=http://0.0.0.0:2379
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --advertise-client-urls=http://$(POD).kvtool-members.$(NAMESPACE).svc:2379
            - --data-dir=/var/lib/kvtool/data
            - --cluster-size=/etc/kvtool/size
            - --listen-peer-urls=http://0.0.0.0:2380
            - --initial-advertise-peer-urls=http://$(POD).kvtool-members:2380
            - --initial-cluster=kvtool-0=http://kvtool-0.kvtool-members:2380,kvtool-1=http://kvtool-1.kvtool-members:2380,kvtool-2=http://kvtool-2.kvtool-members:2380,kvtool-3=http://kvtool-3.kvtool-members:2380,kvtool-4=http://kvtool-4.kvtool-members:2380,kvtool-5=http://kvtool-5.kvtool-members:2380,kvtool-6=http://kvtool-6.kvtool-members:2380,kvtool-7=http://kvtool-7.kvtool-members:2380,kvtool-8=http://kvtool-8.kvtool-members:2380
          env:
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            - {name: KVTOOL_SHUTDOWN_WAIT, value: 3600s}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            failureThreshold: 6
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            failureThreshold: 5
            periodSeconds: 2
            timeoutSeconds: 5
          startupProbe:
            httpGet: {path: /livez, port: metrics}
            failureThreshold: 300
            periodSeconds: 2
            timeoutSeconds: 5
          resources: {"limits":{"memory":"2Gi"},"requests":{"cpu":"250m","memory":"1Gi"}}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            - {name: config, mountPath: /etc/kvtool, readOnly: true}
            - {name: data, mountPath: /var/lib/kvtool}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: config, configMap: {name: "kvtool"}}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
