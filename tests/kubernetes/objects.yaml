# The objects that the tests create in a real kube-apiserver. Each document starts with a comment
# that gives the path of its collection.
# /api/v1/namespaces
{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {"on": "no", tier: "1"}}}
---
# /api/v1/namespaces/shop/serviceaccounts
{apiVersion: v1, kind: ServiceAccount, metadata: {name: default}, automountServiceAccountToken: false}
---
# /api/v1/namespaces/shop/configmaps
apiVersion: v1
kind: ConfigMap
metadata: {name: settings}
data: {color: blue, empty: "", date: "2001-01-01", script: "set -e\n  run: 1\n", escape: "\e[2J"}
binaryData: {logo: /wAB}
---
# /api/v1/namespaces/shop/secrets
apiVersion: v1
kind: Secret
metadata:
  name: database
  annotations:
    kubectl.kubernetes.io/last-applied-configuration: '{"stringData":{"password":"hunter2"}}'
stringData: {password: hunter2}
---
# /api/v1/namespaces/shop/pods
apiVersion: v1
kind: Pod
metadata: {name: web-0, labels: {app: web}, finalizers: [example.com/keep]}
spec:
  priority: 0
  securityContext: {runAsUser: 0, supplementalGroups: [0, 5]}
  tolerations: [{key: a, operator: Exists, effect: NoExecute, tolerationSeconds: -1}]
  volumes:
    - {name: scratch, emptyDir: {}}
    - {name: settings, configMap: {name: settings, optional: false}}
  containers:
    - name: web
      image: web:1
      args: ["", "--port=80"]
      env: [{name: A, valueFrom: {secretKeyRef: {name: database, key: password}}}]
      resources: {limits: {cpu: 500m, memory: 1Gi}}
      livenessProbe: {httpGet: {port: http}}
      readinessProbe: {tcpSocket: {port: 80}}
---
# /apis/apps/v1/namespaces/shop/deployments
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 0
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: "web:1"}]}
---
# /apis/apps/v1/namespaces/shop/controllerrevisions
{apiVersion: apps/v1, kind: ControllerRevision, metadata: {name: web-1}, revision: 0, data: {a: [1]}}
---
# /api/v1/namespaces/shop/services
{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {ports: [{port: 80}], selector: {app: web}}}
---
# /apis/coordination.k8s.io/v1/namespaces/shop/leases
{apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: web}, spec: {renewTime: "2026-01-02T03:04:05.000060Z"}}
---
# /api/v1/namespaces/shop/events
{apiVersion: v1, kind: Event, metadata: {name: started}, involvedObject: {namespace: shop, name: web-0}, reason: Started}
---
# /api/v1/nodes
{apiVersion: v1, kind: Node, metadata: {name: node-1}, status: {capacity: {cpu: "2"}}}
---
# /apis/apiextensions.k8s.io/v1/customresourcedefinitions
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: carts.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Cart, plural: carts}
  conversion:
    strategy: Webhook
    webhook: {conversionReviewVersions: [v1], clientConfig: {service: {namespace: shop, name: web}}}
  versions:
    - name: v1
      subresources: {status: {}}
      additionalPrinterColumns: [{name: Total, type: number, jsonPath: .spec.total}]
      served: true
      storage: true
      schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
---
# /apis/example.com/v1/namespaces/shop/carts
{apiVersion: example.com/v1, kind: Cart, metadata: {name: first}, spec: {items: [a, b], total: 1.5, paid: false}}
