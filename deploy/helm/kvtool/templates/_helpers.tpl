{{/* The name of the StatefulSet, and the prefix of all other names. */}}
{{- define "kvtool.name" -}}
{{- $default := contains "kvtool" .Release.Name | ternary .Release.Name (print .Release.Name "-kvtool") -}}
{{- with .Values.nameOverride }}{{ $default = print $.Release.Name "-" . }}{{ end -}}
{{- if .Values.bitnami }}{{ $default = include "kvtool.bitnami.name" (list . (.Values.nameOverride | default "etcd")) }}{{ end -}}
{{- .Values.fullnameOverride | default $default -}}
{{- end -}}

{{/* The name of the Service that gives each server its DNS name. */}}
{{- define "kvtool.members" -}}
{{- include "kvtool.name" . }}-{{ if .Values.bitnami }}headless{{ else }}members{{ end -}}
{{- end -}}

{{/*
Adds the defaults of the values that earlier releases lack, because `helm upgrade --reuse-values` does not.
Every template starts with this. The first call does the work, and leaves its findings in .Values.derived.
*/}}
{{- define "kvtool.defaults" -}}
{{- if not .Values.derived -}}
{{- range $path, $default := dict
  "follow" dict "storage.name" "data"
  "auth" dict "restore" dict "service" dict "global" dict "confirm" list
  "shutdownWaitSeconds" 3600 "podSecurityContext" dict "containerSecurityContext" dict
  "tls.clientAuth" true "tls.secrets" dict
  "tenants.from" "client-cert" "tenants.operators" (list "root") "tenants.change" 0
  "foundationdb.createInstance" true -}}
{{- $parent := contains "." $path | ternary (get $.Values (splitList "." $path | first)) $.Values -}}
{{- $key := splitList "." $path | last -}}
{{- if not (hasKey $parent $key) }}{{ $_ := set $parent $key $default }}{{ end -}}
{{- end -}}
{{- /* Even an empty list has fields, whereas `helm template` gets nothing. */ -}}
{{- $_ := set .Values "derived" (dict "seesCluster" (not (empty (lookup "apps/v1" "StatefulSet" .Release.Namespace "")))) -}}
{{- include "kvtool.bitnami" . -}}
{{- $_ := set .Values.tls "mode" (.Values.tls.mode | default "generated") -}}
{{- end -}}
{{- end -}}

{{/*
The labels that select pods. The argument is a list of the root and the pods' name. Other charts may use
the same name, so the label kvtool/cluster keeps their pods out.
*/}}
{{- define "kvtool.selector" -}}
{{- dict "app.kubernetes.io/name" (last .) "kvtool/cluster" (include "kvtool.name" (first .)) | toJson -}}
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
securityContext: {{ mergeOverwrite $context (omit .Values.podSecurityContext "enabled") | toJson }}
{{- range $key := list "serviceAccountName" "priorityClassName" "nodeSelector" "tolerations" }}
{{- with get $.Values $key }}
{{ $key }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- $secrets := list }}
{{- range concat (.Values.image.pullSecrets | default list) (.Values.global.imagePullSecrets | default list) }}
{{- $secrets = append $secrets (kindIs "string" . | ternary (dict "name" .) .) }}
{{- end }}
{{- with $secrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
{{- end -}}

{{/* The labels and annotations of a pod. The argument is a list of the root and the pod's name. */}}
{{- define "kvtool.podMetadata" -}}
{{- $values := (first .).Values -}}
labels: {{ merge (dict "app.kubernetes.io/name" (last .) "kvtool/cluster" (include "kvtool.name" (first .))) ($values.podLabels | default dict) | toJson }}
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
{{- if and .Values.bitnami (not (dig "enabled" true .Values.containerSecurityContext)) }}{{ $context = dict }}{{ end -}}
{{- mergeOverwrite $context (omit .Values.containerSecurityContext "enabled") | toJson -}}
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
root: {{ $values.auth.secret | default (empty $values.bitnami | ternary (print $name "-root") $name) | quote }}
{{- end }}
{{- with and $values.follow.url $values.follow.tlsSecret }}
source: {{ quote . }}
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
{{- if not (or (include "kvtool.fdb" .) .Values.follow.url) -}}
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
{{- $members := include "kvtool.members" . -}}
{{- $hosts := list "localhost" -}}
{{- range $suffix := list "" (print "." .Release.Namespace) (print "." .Release.Namespace ".svc") (print "." .Release.Namespace ".svc." .Values.clusterDomain) -}}
{{- $hosts = concat $hosts (list (print $name $suffix)) -}}
{{- if $suffix }}{{ $hosts = append $hosts (print "*." $members $suffix) }}{{ end -}}
{{- end -}}
{{- $peers := list -}}
{{- range until 9 }}{{ $peers = append $peers (printf "%s-%d.%s" $name . $members) }}{{ end -}}
server: {ca: client-ca, commonName: server, hosts: {{ concat $hosts .Values.tls.hosts | toJson }}, addresses: {{ toJson .Values.tls.addresses }}}
client: {ca: client-ca, commonName: {{ first .Values.tenants.operators | quote }}, hosts: []}
peer: {ca: peer-ca, commonName: peer, hosts: {{ toJson $peers }}}
{{- end -}}
