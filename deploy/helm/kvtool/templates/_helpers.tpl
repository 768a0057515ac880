{{/* The name of the StatefulSet, and the prefix of all other names. */}}
{{- define "kvtool.name" -}}
{{- $default := contains "kvtool" .Release.Name | ternary .Release.Name (print .Release.Name "-kvtool") -}}
{{- .Values.fullnameOverride | default (empty .Values.nameOverride | ternary $default (print .Release.Name "-" .Values.nameOverride)) -}}
{{- end -}}

{{/*
Adds the defaults of the values that 0.3.0 lacks, because `helm upgrade --reuse-values` does not.
Every template starts with this.
*/}}
{{- define "kvtool.defaults" -}}
{{- range $path, $default := dict
  "auth" dict "restore" dict "service" dict "global" dict "confirm" list
  "shutdownWaitSeconds" 3600 "podSecurityContext" dict "containerSecurityContext" dict
  "tls.clientAuth" true "tls.secrets" dict
  "tenants.from" "client-cert" "tenants.operators" (list "root") "tenants.change" 0
  "foundationdb.createInstance" true -}}
{{- $parent := contains "." $path | ternary (get $.Values (splitList "." $path | first)) $.Values -}}
{{- $key := splitList "." $path | last -}}
{{- if not (hasKey $parent $key) }}{{ $_ := set $parent $key $default }}{{ end -}}
{{- end -}}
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
{{- $context := dict "runAsNonRoot" true "fsGroup" 10001 "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- /* OpenShift assigns the group. */}}
{{- $adapt := dig "compatibility" "openshift" "adaptSecurityContext" "auto" .Values.global }}
{{- if or (eq $adapt "force") (and (eq $adapt "auto") (.Capabilities.APIVersions.Has "security.openshift.io/v1")) }}
{{- $context = omit $context "fsGroup" }}
{{- end }}
securityContext: {{ mergeOverwrite $context .Values.podSecurityContext | toJson }}
{{- range $key := list "serviceAccountName" "priorityClassName" "nodeSelector" "tolerations" }}
{{- with get $.Values $key }}
{{ $key }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- $secrets := .Values.image.pullSecrets | default list }}
{{- range .Values.global.imagePullSecrets }}
{{- $secrets = append $secrets (kindIs "string" . | ternary (dict "name" .) .) }}
{{- end }}
{{- with $secrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
{{- end -}}

{{/* The labels and annotations of a pod. The argument is a list of the root and the pod's name. */}}
{{- define "kvtool.podMetadata" -}}
{{- $values := (first .).Values -}}
labels: {{ merge (dict "app.kubernetes.io/name" (last .)) ($values.podLabels | default dict) | toJson }}
{{- $annotations := $values.podAnnotations | default dict | deepCopy }}
{{- /* A new password restarts the pods. */}}
{{- with $values.auth.rootPassword }}
{{- $_ := set $annotations "kvtool/password" (derivePassword 1 "basic" . "root" (first $).Release.Name) }}
{{- end }}
{{- with $annotations }}
annotations: {{ toJson . }}
{{- end }}
{{- end -}}

{{- define "kvtool.containerSecurity" -}}
{{- $context := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) -}}
{{- mergeOverwrite $context .Values.containerSecurityContext | toJson -}}
{{- end -}}

{{/* The fields that their containers share. */}}
{{- define "kvtool.container" -}}
{{- $image := .Values.image -}}
{{- $repository := $image.repository -}}
{{- with .Values.global.imageRegistry }}
{{- $repository = print . "/" (regexReplaceAll "^(localhost|[^/]*[.:][^/]*)/" $repository "") }}
{{- end -}}
image: {{ print $repository ":" ($image.tag | default .Chart.AppVersion) (empty $image.digest | ternary "" (print "@" $image.digest)) | quote }}
imagePullPolicy: {{ $image.pullPolicy }}
securityContext: {{ include "kvtool.containerSecurity" . }}
{{- end -}}

{{/* The Secrets by their directories in /tls. A pod mounts those that it needs. */}}
{{- define "kvtool.secrets" -}}
{{- $name := include "kvtool.name" . -}}
{{- $values := .Values -}}
{{- $isRaft := not (include "kvtool.fdb" .) -}}
{{- if ne $values.tls.mode "none" }}
{{- range $kind, $isUsed := dict "server" true "client" $values.tls.clientAuth "peer" $isRaft }}
{{- if $isUsed }}
{{ $kind }}: {{ get $values.tls.secrets $kind | default (print $name "-" $kind) | quote }}
{{- end }}
{{- end }}
{{- end }}
{{- if or $values.auth.secret $values.auth.rootPassword }}
root: {{ $values.auth.secret | default (print $name "-root") | quote }}
{{- end }}
{{- if not $isRaft }}
{{- with $values.foundationdb.tlsSecret }}
foundationdb: {{ quote . }}
{{- end }}
{{- else if and (include "kvtool.restoreFrom" .) $values.backup.identitySecret }}
archive-key: {{ quote $values.backup.identitySecret }}
{{- end }}
{{- end -}}

{{/* What a Raft cluster restores if all its volumes are empty. */}}
{{- define "kvtool.restoreFrom" -}}
{{- if not (include "kvtool.fdb" .) -}}
{{- .Values.restore.from | default (.Values.backup.restore | ternary .Values.backup.url "") -}}
{{- end -}}
{{- end -}}

{{- define "kvtool.instance" -}}
{{- .Values.foundationdb.instance | default (print .Release.Namespace "." (include "kvtool.name" .)) -}}
{{- end -}}

{{/* The flags that connect to FoundationDB, and the volumes that they need. */}}
{{- define "kvtool.fdbArgs" -}}
- --store=fdb
- --fdb-cluster-file=/etc/kvtool/cluster-file
{{- if .Values.foundationdb.tlsSecret }}
- --fdb-tls-certificate-file=/tls/foundationdb/tls.crt
- --fdb-tls-key-file=/tls/foundationdb/tls.key
- --fdb-tls-ca-file=/tls/foundationdb/ca.crt
{{- end }}
{{- if .Values.foundationdb.clientImages }}
- --fdb-external-client-dir=/fdb
{{- end }}
{{- end -}}

{{/* The containers that copy further client libraries of FoundationDB to /fdb. */}}
{{- define "kvtool.libraries" -}}
{{- range $index, $image := .Values.foundationdb.clientImages }}
- name: client-library-{{ $index }}
  image: {{ quote $image }}
  command: [cp, /usr/lib/libfdb_c.so, /fdb/libfdb_c_{{ $index }}.so]
  {{- $context := include "kvtool.containerSecurity" $ | fromJson }}
  {{- /* FoundationDB's images run as root, unless OpenShift assigns a user. */}}
  {{- with (include "kvtool.pod" $ | fromYaml).securityContext.fsGroup }}
  {{- $context = merge $context (dict "runAsUser" .) }}
  {{- end }}
  securityContext: {{ toJson $context }}
  volumeMounts: [{name: libraries, mountPath: /fdb}]
{{- end }}
{{- end -}}

{{/* The variables with which the toolkit works as the operator. */}}
{{- define "kvtool.clientVariables" -}}
{{- $secrets := include "kvtool.secrets" . | fromYaml -}}
{{- if $secrets.client }}
- {name: KVTOOL_CACERT, value: /tls/client/ca.crt}
- {name: KVTOOL_CERT, value: /tls/client/tls.crt}
- {name: KVTOOL_KEY, value: /tls/client/tls.key}
{{- else if $secrets.server }}
- {name: KVTOOL_CACERT, value: /tls/server/ca.crt}
{{- end }}
{{- if $secrets.root }}
- {name: KVTOOL_USER, value: root}
{{- end }}
{{- end -}}

{{/* Joins the chart's arguments and the user's, of which none may repeat a flag. */}}
{{- define "kvtool.args" -}}
{{- $flags := list "force-new-cluster" -}}
{{- range .own }}{{ $flags = append $flags (regexReplaceAll "^-+([^=]*).*" . "${1}") }}{{ end -}}
{{- range $argument := .extra -}}
{{- $flag := regexReplaceAll "^-+([^=]*).*" $argument "${1}" -}}
{{- if and (hasPrefix "-" $argument) (has $flag $flags) (ne $flag "recipient") -}}
{{- fail (printf "extraArgs must not have --%s, which could cut the pods off from their data: values.yaml describes the value for it, if there is one" $flag) -}}
{{- end -}}
{{- end -}}
{{- concat .own (.extra | default list) | toYaml -}}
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
client: {ca: client-ca, commonName: {{ first .Values.tenants.operators | quote }}, hosts: []}
peer: {ca: peer-ca, commonName: peer, hosts: {{ toJson $peers }}}
{{- end -}}
