{{- define "kvtool.serve" -}}
{{- $name := include "kvtool.name" . -}}
{{- $members := include "kvtool.members" . -}}
{{- $scheme := include "kvtool.scheme" . -}}
{{- $secrets := include "kvtool.secrets" . | fromYaml -}}
- serve
- --name=$(POD)
- --listen-client-urls={{ $scheme }}://0.0.0.0:2379
- --listen-metrics-urls=http://0.0.0.0:2381
- --advertise-client-urls={{ $scheme }}://$(POD).{{ $members }}.$(NAMESPACE).svc:2379
{{- if $secrets.server }}
- --cert-file=/tls/server/tls.crt
- --key-file=/tls/server/tls.key
{{- end }}
{{- if $secrets.client }}
- --trusted-ca-file=/tls/server/ca.crt
- --client-cert-auth
{{- end }}
{{- $password := print "/tls/root/" (.Values.auth.key | default "password") }}
{{- if .Values.follow.url }}
- {{ print "--follow=" .Values.follow.url | quote }}
- --follow-proxy
{{- if $secrets.root }}
- --follow-user=root
- {{ print "--follow-password-file=" $password | quote }}
{{- end }}
{{- if $secrets.source }}
- --follow-cacert=/tls/source/ca.crt
{{- end }}
{{- if and $secrets.source $secrets.client }}
- --follow-cert=/tls/source/tls.crt
- --follow-key=/tls/source/tls.key
{{- end }}
{{- else if $secrets.root }}
- {{ print "--root-password-file=" $password | quote }}
{{- end }}
{{- range $flag, $value := .Values.derived.flags }}
- {{ print "--" $flag "=" (toJson $value | trimAll `"`) | quote }}
{{- end }}
{{- if .Values.tenants.enabled }}
- --instance-from={{ .Values.tenants.from }}
- {{ print "--instances-operators=" (join "," .Values.tenants.operators) | quote }}
{{- end }}
{{- with .Values.tenants.change }}
- --instance-from-change={{ int . }}
{{- end }}
{{- if include "kvtool.fdb" . }}
- {{ print "--instance=" (include "kvtool.instance" .) | quote }}
{{ include "kvtool.fdbArgs" . }}
{{- else }}
- --data-dir=/var/lib/kvtool/data
- --cluster-size=/etc/kvtool/size
- --listen-peer-urls={{ $scheme }}://0.0.0.0:2380
- --initial-advertise-peer-urls={{ $scheme }}://$(POD).{{ $members }}:2380
- --initial-cluster={{ range $index := until 9 }}{{ if $index }},{{ end }}{{ $name }}-{{ $index }}={{ $scheme }}://{{ $name }}-{{ $index }}.{{ $members }}:2380{{ end }}
{{- end }}
{{- if $secrets.peer }}
- --peer-cert-file=/tls/peer/tls.crt
- --peer-key-file=/tls/peer/tls.key
- --peer-trusted-ca-file=/tls/peer/ca.crt
- --peer-client-cert-auth
# Only the members have a certificate from their CA, and DNS lags behind a pod's address.
- --peer-skip-client-san-verification
{{- end }}
{{- with include "kvtool.restoreFrom" . }}
- {{ print "--restore-from=" . | quote }}
- --restore-instance-credentials={{ $.Values.backup.instanceCredentials }}
{{- end }}
{{- with .Values.restore.at }}
- {{ print "--restore-at=" . | quote }}
{{- end }}
{{- if get $secrets "archive-key" }}
- --restore-identity=/tls/archive-key/identity
{{- end }}
{{- end -}}

{{- include "kvtool.defaults" . -}}
{{- $name := include "kvtool.name" . -}}
{{- $isRaft := not (include "kvtool.fdb" .) -}}
{{- $fdb := .Values.foundationdb -}}
{{- $backup := .Values.backup -}}
{{- $restores := include "kvtool.restoreFrom" . -}}
{{- $secrets := include "kvtool.secrets" . | fromYaml -}}
{{- if not $fdb.configMap -}}
# The servers read this again while they run, so a change restarts no pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
data:
  {{- if $isRaft }}
  size: {{ .Values.replicas | quote }}
  {{- else }}
  cluster-file: {{ quote $fdb.connectionString }}
  {{- end }}
---
{{ end -}}
{{- with .Values.auth.rootPassword -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $secrets.root }}
data:
  {{ $.Values.auth.key | default "password" | quote }}: {{ b64enc . }}
---
{{ end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  # The next upgrade compares its values with these.
  annotations:
    kvtool/chart: {{ quote .Chart.Name }}
    kvtool/tls-mode: {{ .Values.tls.mode }}
    kvtool/hosts: {{ concat .Values.tls.hosts .Values.tls.addresses | join " " | quote }}
spec:
  serviceName: {{ include "kvtool.members" . }}
  replicas: {{ max .Values.replicas .Values.keepPods }}
  # A member is ready only with a quorum, so the pods must start together.
  podManagementPolicy: Parallel
  # This selector cannot change. It may match other pods, but a StatefulSet manages only those named after it.
  selector:
    matchLabels: {app.kubernetes.io/name: {{ $name }}}
  template:
    metadata:
      {{- include "kvtool.podMetadata" (list . $name) | nindent 6 }}
    spec:
      {{- include "kvtool.pod" . | nindent 6 }}
      {{- if $isRaft }}
      terminationGracePeriodSeconds: {{ add .Values.shutdownWaitSeconds 30 }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity: {{ toJson . }}
      {{- end }}
      topologySpreadConstraints:
        {{- $byNode := dict "topologyKey" "kubernetes.io/hostname" "maxSkew" 1 "whenUnsatisfiable" "ScheduleAnyway" }}
        {{- range .Values.topologySpreadConstraints | default (list $byNode) }}
        - {{ merge (deepCopy .) (dict "labelSelector" (dict "matchLabels" (dict "app.kubernetes.io/name" $name "kvtool/cluster" $name))) | toJson }}
        {{- end }}
      {{- with include "kvtool.libraries" . }}
      initContainers: {{- . | nindent 8 }}
      {{- end }}
      containers:
        - name: kvtool
          {{- include "kvtool.container" . | nindent 10 }}
          # The address 0.0.0.0 includes IPv6.
          args:
            {{- include "kvtool.args" (dict "own" (include "kvtool.serve" . | fromYamlArray) "extra" .Values.extraArgs) | nindent 12 }}
          env:
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            {{- if $isRaft }}
            - {name: KVTOOL_SHUTDOWN_WAIT, value: {{ int .Values.shutdownWaitSeconds }}s}
            {{- else }}
            - {name: KVTOOL_FDB_CREATE_INSTANCES, value: "false"}
            {{- end }}
            {{- if and $isRaft $secrets.root (not $secrets.peer) .Values.networkPolicy.enabled }}
            # The network policy lets only the members reach the peer port.
            - {name: KVTOOL_PEER_ALLOW_UNAUTHENTICATED, value: "true"}
            {{- end }}
            {{- /* These variables are for `kubectl exec`. */}}
            {{- if $secrets.server }}
            - {name: KVTOOL_ENDPOINTS, value: "https://localhost:2379"}
            {{- end }}
            {{- include "kvtool.clientVariables" . | nindent 12 }}
            {{- with $secrets.root }}
            - name: KVTOOL_PASSWORD
              valueFrom:
                secretKeyRef: {name: {{ quote . }}, key: {{ $.Values.auth.key | default "password" | quote }}}
            {{- end }}
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          {{- if and $restores $backup.credentialsSecret }}
          envFrom:
            - secretRef: {name: {{ quote $backup.credentialsSecret }}}
          {{- end }}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
          {{- range $probe, $timing := dict
            "startupProbe" (dict "timeoutSeconds" 5 "periodSeconds" 2 "failureThreshold" 300)
            "livenessProbe" (dict "timeoutSeconds" 5 "failureThreshold" 6)
            "readinessProbe" (dict "timeoutSeconds" 5 "periodSeconds" 2 "failureThreshold" 5) }}
          {{ $probe }}:
            httpGet: {path: {{ eq $probe "readinessProbe" | ternary "/readyz" "/livez" }}, port: metrics}
            {{- mergeOverwrite $timing (omit (get $.Values $probe | default dict) "enabled") | toYaml | nindent 12 }}
          {{- end }}
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            - {name: config, mountPath: /etc/kvtool, readOnly: true}
            {{- if $isRaft }}
            - {name: {{ .Values.storage.name }}, mountPath: /var/lib/kvtool}
            {{- else }}
            - {name: libraries, mountPath: /fdb, readOnly: true}
            {{- end }}
            {{- range $key, $_ := $secrets }}
            - {name: {{ $key }}, mountPath: /tls/{{ $key }}, readOnly: true}
            {{- end }}
            {{- if and $restores $backup.volume }}
            - {name: archive, mountPath: /archive, readOnly: true}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: config, configMap: {name: {{ $fdb.configMap | default $name | quote }}}}
        {{- if not $isRaft }}
        - {name: libraries, emptyDir: {}}
        {{- end }}
        {{- range $key, $secret := $secrets }}
        - {name: {{ $key }}, secret: {secretName: {{ quote $secret }}, defaultMode: 288}}
        {{- end }}
        {{- if and $restores $backup.volume }}
        - {{ merge (dict "name" "archive") $backup.volume | toJson }}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  {{- if $isRaft }}
  volumeClaimTemplates:
    - metadata:
        name: {{ .Values.storage.name }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- if kindIs "string" .Values.storage.className }}
        storageClassName: {{ quote .Values.storage.className }}
        {{- else if or .Values.global.storageClass .Values.global.defaultStorageClass }}
        storageClassName: {{ or .Values.global.storageClass .Values.global.defaultStorageClass | trimPrefix "-" | quote }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size }}}
  {{- end }}
