{{- include "kvtool.defaults" . -}}
{{- $name := include "kvtool.name" . -}}
{{- if dig "create" true (.Values.pdb | default dict) -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ include "kvtool.selector" (list . $name) }}
{{- end }}
{{- if .Values.networkPolicy.enabled }}
---
# This policy has an effect only if the cluster's network plugin enforces policies.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
spec:
  podSelector:
    matchLabels: {kvtool/cluster: {{ quote $name }}}
    matchExpressions:
      - {key: app.kubernetes.io/name, operator: In, values: [{{ $name }}, {{ $name }}-backup]}
  ingress:
    - ports: [{port: 2379}, {port: 2380}]
      from:
        - podSelector:
            matchLabels: {{ include "kvtool.selector" (list . $name) }}
    - ports: [{port: 2379}]
      from:
        - podSelector:
            matchLabels: {{ include "kvtool.selector" (list . (print $name "-backup")) }}
    - ports: [{port: 2379}]
      from: {{ toJson .Values.networkPolicy.clients }}
    - ports: [{port: 2381}]
      from: {{ toJson .Values.networkPolicy.metrics }}
{{- end }}
