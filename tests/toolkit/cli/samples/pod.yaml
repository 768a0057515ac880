apiVersion: v1
kind: Pod
metadata:
  creationTimestamp: "2026-12-26T03:10:50Z"
  finalizers:
  - example.com/keep
  generation: 1
  labels:
    app: web
  name: web-0
  namespace: shop
  resourceVersion: "205"
  uid: d0aa0872-f898-4bef-8032-b37f1f50b500
spec:
  containers:
  - args:
    - ""
    - --port=80
    env:
    - name: A
      valueFrom:
        secretKeyRef:
          key: password
          name: database
    image: web:1
    imagePullPolicy: IfNotPresent
    livenessProbe:
      failureThreshold: 3
      httpGet:
        path: /
        port: http
        scheme: HTTP
      periodSeconds: 10
      successThreshold: 1
      timeoutSeconds: 1
    name: web
    readinessProbe:
      failureThreshold: 3
      periodSeconds: 10
      successThreshold: 1
      tcpSocket:
        port: 80
      timeoutSeconds: 1
    resources:
      limits:
        cpu: 500m
        memory: 1Gi
      requests:
        cpu: 500m
        memory: 1Gi
    terminationMessagePath: /dev/termination-log
    terminationMessagePolicy: File
  dnsPolicy: ClusterFirst
  enableServiceLinks: true
  preemptionPolicy: PreemptLowerPriority
  priority: 0
  restartPolicy: Always
  schedulerName: default-scheduler
  securityContext:
    runAsUser: 0
    supplementalGroups:
    - 0
    - 5
  serviceAccount: default
  serviceAccountName: default
  terminationGracePeriodSeconds: 30
  tolerations:
  - effect: NoExecute
    key: a
    operator: Exists
    tolerationSeconds: -1
  - effect: NoExecute
    key: node.kubernetes.io/not-ready
    operator: Exists
    tolerationSeconds: 300
  - effect: NoExecute
    key: node.kubernetes.io/unreachable
    operator: Exists
    tolerationSeconds: 300
  volumes:
  - emptyDir: {}
    name: scratch
  - configMap:
      defaultMode: 420
      name: settings
      optional: false
    name: settings
status:
  phase: Pending
  qosClass: Guaranteed
