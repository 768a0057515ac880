{{- $name := include "kvtool.name" . -}}
{{- if and .Values.monitoring.enabled (.Capabilities.APIVersions.Has "monitoring.coreos.com/v1") -}}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}
  labels: {{ toJson .Values.monitoring.labels }}
spec:
  selector:
    matchExpressions:
      - {key: app.kubernetes.io/name, operator: In, values: [{{ $name }}, {{ $name }}-backup]}
  podMetricsEndpoints:
    - port: metrics
      # The alerts recognize the servers and the backup by their job.
      relabelings:
        - {sourceLabels: [__meta_kubernetes_pod_container_name], regex: kvtool, targetLabel: job, replacement: etcd-{{ $name }}}
        - {sourceLabels: [__meta_kubernetes_pod_container_name], regex: backup, targetLabel: job, replacement: {{ $name }}-backup}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  labels: {{ toJson .Values.monitoring.labels }}
spec:
  groups:
    {{- (.Files.Get "alerts/alerts.yaml" | fromYaml).groups | toYaml | nindent 4 }}
    {{- if .Values.backup.url }}
    {{- (.Files.Get "alerts/backup-alerts.yaml" | fromYaml).groups | toYaml | nindent 4 }}
    {{- end }}
{{- end }}
