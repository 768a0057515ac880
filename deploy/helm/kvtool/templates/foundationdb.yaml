{{- include "kvtool.defaults" . -}}
{{- $name := include "kvtool.name" . -}}
{{- $fdb := .Values.foundationdb -}}
{{- if and (include "kvtool.fdb" .) $fdb.createInstance .Release.IsInstall -}}
# The servers create no instance, because a missing one may belong to a restore.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-create
spec:
  template:
    metadata:
      {{- include "kvtool.podMetadata" (list . (print $name "-create")) | nindent 6 }}
    spec:
      {{- include "kvtool.pod" . | nindent 6 }}
      restartPolicy: OnFailure
      {{- with include "kvtool.libraries" . }}
      initContainers: {{- . | nindent 8 }}
      {{- end }}
      containers:
        - name: create
          {{- include "kvtool.container" . | nindent 10 }}
          args:
            - instance
            - create
            - {{ include "kvtool.instance" . | quote }}
            - --if-not-exists
            {{- include "kvtool.fdbArgs" . | nindent 12 }}
          env: {{ .Values.extraEnv | default list | toJson }}
          resources: {{ toJson .Values.backup.resources }}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            - {name: config, mountPath: /etc/kvtool, readOnly: true}
            - {name: libraries, mountPath: /fdb, readOnly: true}
            {{- if $fdb.tlsSecret }}
            - {name: foundationdb, mountPath: /tls/foundationdb, readOnly: true}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: config, configMap: {name: {{ $fdb.configMap | default $name | quote }}}}
        - {name: libraries, emptyDir: {}}
        {{- with $fdb.tlsSecret }}
        - {name: foundationdb, secret: {secretName: {{ quote . }}, defaultMode: 288}}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
{{- end }}
