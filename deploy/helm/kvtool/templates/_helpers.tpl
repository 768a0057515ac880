{{/* The name of the StatefulSet, and the prefix of all other names. */}}
{{- define "kvtool.name" -}}
{{- contains "kvtool" .Release.Name | ternary .Release.Name (print .Release.Name "-kvtool") -}}
{{- end -}}

{{- define "kvtool.scheme" -}}
{{- eq .Values.tls.mode "none" | ternary "http" "https" -}}
{{- end -}}

{{/* This is not empty if the servers use FoundationDB. */}}
{{- define "kvtool.fdb" -}}
{{- or .Values.foundationdb.connectionString .Values.foundationdb.configMap -}}
{{- end -}}

{{/* The fields that the pods of the servers and of the backup share. */}}
{{- define "kvtool.pod" -}}
automountServiceAccountToken: false
# Service links would add KVTOOL_* variables that are not settings.
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- range $key := list "serviceAccountName" "priorityClassName" "nodeSelector" "tolerations" }}
{{- with get $.Values $key }}
{{ $key }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
{{- end -}}

{{/* The fields that their containers share. */}}
{{- define "kvtool.container" -}}
image: {{ print .Values.image.repository ":" (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end -}}

{{/* The variables with which the toolkit presents the operator's certificate. */}}
{{- define "kvtool.clientVariables" -}}
- {name: KVTOOL_CACERT, value: /tls/client/ca.crt}
- {name: KVTOOL_CERT, value: /tls/client/tls.crt}
- {name: KVTOOL_KEY, value: /tls/client/tls.key}
{{- end -}}

{{/* The certificates, with the CA that signs each. */}}
{{- define "kvtool.certificates" -}}
{{- $name := include "kvtool.name" . -}}
{{- $hosts := list "localhost" -}}
{{- range $suffix := list "" (print "." .Release.Namespace) (print "." .Release.Namespace ".svc") (print "." .Release.Namespace ".svc." .Values.clusterDomain) -}}
{{- $hosts = concat $hosts (list (print $name $suffix)) -}}
{{- if $suffix }}{{ $hosts = append $hosts (print "*." $name "-members" $suffix) }}{{ end -}}
{{- end -}}
{{- $peers := list -}}
{{- range until 9 }}{{ $peers = append $peers (printf "%s-%d.%s-members" $name . $name) }}{{ end -}}
server: {ca: client-ca, commonName: server, hosts: {{ concat $hosts .Values.tls.hosts | toJson }}, addresses: {{ toJson .Values.tls.addresses }}}
client: {ca: client-ca, commonName: root, hosts: []}
peer: {ca: peer-ca, commonName: peer, hosts: {{ toJson $peers }}}
{{- end -}}
