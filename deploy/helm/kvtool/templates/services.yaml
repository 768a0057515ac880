{{- include "kvtool.defaults" . -}}
{{- $name := include "kvtool.name" . -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  {{- with .Values.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- $type := .Values.service.type | default "ClusterIP" }}
  type: {{ $type }}
  ipFamilyPolicy: PreferDualStack
  selector: {app.kubernetes.io/name: {{ $name }}}
  ports:
    - {name: client, port: 2379}
    {{- /* The metrics port has no authentication. */}}
    {{- if eq $type "ClusterIP" }}
    - {name: metrics, port: 2381}
    {{- end }}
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
