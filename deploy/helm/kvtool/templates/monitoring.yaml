{{- include "kvtool.defaults" . -}}
{{- $name := include "kvtool.name" . -}}
{{- if and .Values.monitoring.enabled (.Capabilities.APIVersions.Has "monitoring.coreos.com/v1") -}}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}
  labels: {{ toJson .Values.monitoring.labels }}
spec:
  selector:
    matchLabels: {kvtool/cluster: {{ quote $name }}}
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
    {{- $jobs := dict "alerts/alerts.yaml" (print "etcd-" $name) }}
    {{- if .Values.backup.url }}{{ $_ := set $jobs "alerts/backup-alerts.yaml" (print $name "-backup") }}{{ end }}
    {{- range $file, $job := $jobs }}
    {{- range $group := ($.Files.Get $file | fromYaml).groups }}
    {{- range $rule := $group.rules }}
    {{- /* Each metric gets the selector of this release, and each alert its labels. */}}
    {{- $selector := printf "${1}{namespace=%q, job=%q}" $.Release.Namespace $job }}
    {{- $_ := set $rule "expr" (regexReplaceAll `\b(up|(?:kvtool|etcd|process)_\w+)\b(\{.*?\})?` $rule.expr $selector) }}
    {{- $_ := merge $rule.labels (dict "namespace" $.Release.Namespace "job" $job) }}
    {{- end }}
    - {{ toJson $group }}
    {{- end }}
    {{- end }}
{{- end }}
