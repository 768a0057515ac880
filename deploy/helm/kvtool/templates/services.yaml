{{- $name := include "kvtool.name" . -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
spec:
  ipFamilyPolicy: PreferDualStack
  selector: {app.kubernetes.io/name: {{ $name }}}
  ports:
    - {name: client, port: 2379}
    - {name: metrics, port: 2381}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-members
spec:
  clusterIP: None
  # The members must find each other before any of them can be ready.
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: {{ $name }}}
  ports:
    - {name: client, port: 2379}
    - {name: peer, port: 2380}
