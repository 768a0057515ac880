apiVersion: v1
kind: ConfigMap
metadata: {name: {{ .Release.Name }}-app}
data:
  {{- if .Values.etcd.enabled }}
  endpoint: "http://{{ .Release.Name }}-etcd.{{ .Release.Namespace }}.svc.{{ .Values.etcd.clusterDomain }}:{{ .Values.etcd.service.port }}"
  secret: {{ include "common.names.fullname" .Subcharts.etcd }}
  {{- else }}
  endpoint: {{ first .Values.externalEtcd.host }}
  secret: {{ .Values.externalEtcd.existingSecret }}
  {{- end }}
