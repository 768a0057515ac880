# A Raft cluster of three members. Clients in the same namespace connect to http://kvtool:2379,
# without TLS or authentication. Set the image before you apply this file.
#
# Changing `replicas` does not change the membership. See docs/guides/cluster.md.
apiVersion: v1
kind: Service
metadata:
  name: kvtool
spec:
  selector: {app.kubernetes.io/name: kvtool}
  ports:
    - {name: client, port: 2379}
    - {name: metrics, port: 2381}
---
apiVersion: v1
kind: Service
metadata:
  name: kvtool-members
spec:
  clusterIP: None
  # The members must find each other before any of them can be ready.
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: kvtool}
  ports:
    - {name: client, port: 2379}
    - {name: peer, port: 2380}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kvtool
spec:
  serviceName: kvtool-members
  replicas: 3
  # A member is ready only with a quorum, so the pods must start together.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: kvtool}
  template:
    metadata:
      labels: {app.kubernetes.io/name: kvtool}
    spec:
      automountServiceAccountToken: false
      # Service links would add KVTOOL_* variables that are not settings.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: kvtool}
      containers:
        - name: kvtool
          image: registry.example/kvtool:0.2.0
          args:
            - serve
            - --name=$(POD)
            - --data-dir=/var/lib/kvtool/data
            - --listen-client-urls=http://0.0.0.0:2379
            - --listen-peer-urls=http://0.0.0.0:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --advertise-client-urls=http://$(POD).kvtool-members:2379
            - --initial-advertise-peer-urls=http://$(POD).kvtool-members:2380
            - --initial-cluster=kvtool-0=http://kvtool-0.kvtool-members:2380,kvtool-1=http://kvtool-1.kvtool-members:2380,kvtool-2=http://kvtool-2.kvtool-members:2380
          env:
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
          startupProbe:
            httpGet: {path: /livez, port: metrics}
            timeoutSeconds: 5
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            timeoutSeconds: 5
            periodSeconds: 5
          # docs/MEMORY.md explains how much memory a server needs.
          resources:
            requests: {cpu: 250m, memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/kvtool}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: tmp, emptyDir: {}}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: kvtool
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: kvtool}
---
# Without peer TLS, any pod that can reach the peer port is treated as a member. This policy has an
# effect only if the cluster's network plugin enforces policies.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: kvtool
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: kvtool}
  ingress:
    - ports: [{port: peer}]
      from:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: kvtool}
    - ports: [{port: client}]
      from: [{podSelector: {}}]
    - ports: [{port: metrics}]
