{{- define "kvtool.backup" -}}
{{- $backup := .Values.backup -}}
- backup
- run
- {{ quote $backup.url }}
- {{ print "--keep=" $backup.keep | quote }}
- --listen-metrics=0.0.0.0:2381
- --endpoints={{ include "kvtool.scheme" . }}://{{ include "kvtool.name" . }}:2379
# The cluster may still be starting.
- --dial-timeout=1m
{{- if (include "kvtool.secrets" . | fromYaml).root }}
- {{ print "--password-file=/tls/root/" (.Values.auth.key | default "password") | quote }}
{{- end }}
{{- range $backup.recipients }}
- {{ print "--recipient=" . | quote }}
{{- end }}
{{- if $backup.instanceCredentials }}
- --instance-credentials
{{- end }}
{{- if .Values.tenants.enabled }}
- --all-tenants
{{- end }}
{{- end -}}

{{- include "kvtool.defaults" . -}}
{{- $name := include "kvtool.name" . -}}
{{- $secrets := include "kvtool.secrets" . | fromYaml -}}
{{- $backup := .Values.backup -}}
{{- if $backup.url -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-backup
spec:
  strategy: {type: Recreate}
  selector:
    matchLabels: {app.kubernetes.io/name: {{ $name }}-backup}
  template:
    metadata:
      {{- include "kvtool.podMetadata" (list . (print $name "-backup")) | nindent 6 }}
    spec:
      {{- include "kvtool.pod" . | nindent 6 }}
      containers:
        - name: backup
          {{- include "kvtool.container" . | nindent 10 }}
          args:
            {{- include "kvtool.args" (dict "own" (include "kvtool.backup" . | fromYamlArray) "extra" $backup.extraArgs) | nindent 12 }}
          env: {{ concat (include "kvtool.clientVariables" . | fromYamlArray) (.Values.extraEnv | default list) | toJson }}
          {{- with $backup.credentialsSecret }}
          envFrom:
            - secretRef: {name: {{ quote . }}}
          {{- end }}
          ports:
            - {name: metrics, containerPort: 2381}
          resources: {{ toJson $backup.resources }}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            {{- if $secrets.client }}
            - {name: client, mountPath: /tls/client, readOnly: true}
            {{- else if $secrets.server }}
            - {name: server, mountPath: /tls/server, readOnly: true}
            {{- end }}
            {{- if $secrets.root }}
            - {name: root, mountPath: /tls/root, readOnly: true}
            {{- end }}
            {{- if $backup.volume }}
            - {name: archive, mountPath: /archive}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        {{- if $secrets.client }}
        - {name: client, secret: {secretName: {{ quote $secrets.client }}, defaultMode: 288}}
        {{- else if $secrets.server }}
        - {name: server, secret: {secretName: {{ quote $secrets.server }}, items: [{key: ca.crt, path: ca.crt}]}}
        {{- end }}
        {{- with $secrets.root }}
        - {name: root, secret: {secretName: {{ quote . }}, defaultMode: 288}}
        {{- end }}
        {{- with $backup.volume }}
        - {{ merge (dict "name" "archive") . | toJson }}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
{{- end }}
