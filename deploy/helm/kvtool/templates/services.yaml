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
  selector: {{ include "kvtool.selector" (list . $name) }}
  # Istio reads appProtocol. The client port carries both gRPC and HTTP/1, so a mesh must pass it on as TCP.
  ports:
    - {name: {{ .Values.service.clientPortNameOverride | default "client" }}, port: 2379, appProtocol: tcp}
    {{- /* The metrics port has no authentication. */}}
    {{- if eq $type "ClusterIP" }}
    - {name: {{ .Values.service.metricsPortNameOverride | default "metrics" }}, port: 2381, appProtocol: http}
    {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "kvtool.members" . }}
spec:
  clusterIP: None
  # The members must find each other before any of them can be ready.
  publishNotReadyAddresses: true
  selector: {{ include "kvtool.selector" (list . $name) }}
  ports:
    - {name: {{ .Values.service.clientPortNameOverride | default "client" }}, port: 2379, appProtocol: tcp}
    - {name: {{ .Values.service.peerPortNameOverride | default "peer" }}, port: 2380, appProtocol: tcp}
