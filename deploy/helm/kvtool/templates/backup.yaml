{{- $name := include "kvtool.name" . -}}
{{- $hasTls := ne .Values.tls.mode "none" -}}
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
      labels: {app.kubernetes.io/name: {{ $name }}-backup}
    spec:
      {{- include "kvtool.pod" . | nindent 6 }}
      containers:
        - name: backup
          {{- include "kvtool.container" . | nindent 10 }}
          args:
            - backup
            - run
            - {{ quote $backup.url }}
            - {{ print "--keep=" $backup.keep | quote }}
            - --listen-metrics=0.0.0.0:2381
            - --endpoints={{ include "kvtool.scheme" . }}://{{ $name }}:2379
            # The cluster may still be starting.
            - --dial-timeout=1m
            {{- range $backup.recipients }}
            - {{ print "--recipient=" . | quote }}
            {{- end }}
            {{- if $backup.instanceCredentials }}
            - --instance-credentials
            {{- end }}
            {{- if .Values.tenants.enabled }}
            - --all-tenants
            {{- end }}
            {{- range $backup.extraArgs }}
            - {{ quote . }}
            {{- end }}
          {{- if $hasTls }}
          env:
            {{- include "kvtool.clientVariables" . | nindent 12 }}
          {{- end }}
          {{- with $backup.credentialsSecret }}
          envFrom:
            - secretRef: {name: {{ quote . }}}
          {{- end }}
          ports:
            - {name: metrics, containerPort: 2381}
          resources: {{ toJson $backup.resources }}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            {{- if $hasTls }}
            - {name: client, mountPath: /tls/client, readOnly: true}
            {{- end }}
            {{- if $backup.volume }}
            - {name: archive, mountPath: /archive}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        {{- if $hasTls }}
        - {name: client, secret: {secretName: {{ $name }}-client, defaultMode: 288}}
        {{- end }}
        {{- with $backup.volume }}
        - {{ merge (dict "name" "archive") . | toJson }}
        {{- end }}
{{- end }}
