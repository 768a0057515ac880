{{- $name := include "kvtool.name" . -}}
{{- $scheme := include "kvtool.scheme" . -}}
{{- $hasTls := ne .Values.tls.mode "none" -}}
{{- $isRaft := not (include "kvtool.fdb" .) -}}
{{- $fdb := .Values.foundationdb -}}
{{- $backup := .Values.backup -}}
{{- $restores := and $isRaft $backup.url $backup.restore -}}
{{- $secrets := dict -}}
{{- if $hasTls }}
{{- range $isRaft | ternary (list "server" "client" "peer") (list "server" "client") }}
{{- $_ := set $secrets . (print $name "-" .) }}
{{- end }}
{{- end }}
{{- if and (not $isRaft) $fdb.tlsSecret }}{{ $_ := set $secrets "foundationdb" $fdb.tlsSecret }}{{ end }}
{{- if and $restores $backup.identitySecret }}{{ $_ := set $secrets "archive-key" $backup.identitySecret }}{{ end }}
{{- if $isRaft -}}
# The servers read the size again while they run, so a new one restarts no pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
data:
  size: {{ .Values.replicas | quote }}
---
{{ end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
spec:
  serviceName: {{ $name }}-members
  replicas: {{ max .Values.replicas .Values.keepPods }}
  # A member is ready only with a quorum, so the pods must start together.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: {{ $name }}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: {{ $name }}}
      {{- with .Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- include "kvtool.pod" . | nindent 6 }}
      {{- with .Values.affinity }}
      affinity: {{ toJson . }}
      {{- end }}
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: {{ $name }}}
      containers:
        - name: kvtool
          {{- include "kvtool.container" . | nindent 10 }}
          # The address 0.0.0.0 includes IPv6.
          args:
            - serve
            - --name=$(POD)
            - --listen-client-urls={{ $scheme }}://0.0.0.0:2379
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --advertise-client-urls={{ $scheme }}://$(POD).{{ $name }}-members.$(NAMESPACE).svc:2379
            {{- if $hasTls }}
            - --cert-file=/tls/server/tls.crt
            - --key-file=/tls/server/tls.key
            - --trusted-ca-file=/tls/server/ca.crt
            - --client-cert-auth
            {{- end }}
            {{- if .Values.tenants.enabled }}
            - --instance-from=client-cert
            - --instances-operators=root
            {{- end }}
            {{- if $isRaft }}
            - --data-dir=/var/lib/kvtool/data
            - --cluster-size=/etc/kvtool/size
            - --listen-peer-urls={{ $scheme }}://0.0.0.0:2380
            - --initial-advertise-peer-urls={{ $scheme }}://$(POD).{{ $name }}-members:2380
            - --initial-cluster={{ range $index := until 9 }}{{ if $index }},{{ end }}{{ $name }}-{{ $index }}={{ $scheme }}://{{ $name }}-{{ $index }}.{{ $name }}-members:2380{{ end }}
            {{- if $hasTls }}
            - --peer-cert-file=/tls/peer/tls.crt
            - --peer-key-file=/tls/peer/tls.key
            - --peer-trusted-ca-file=/tls/peer/ca.crt
            - --peer-client-cert-auth
            # Only the members have a certificate from their CA, and DNS lags behind a pod's address.
            - --peer-skip-client-san-verification
            {{- end }}
            {{- else }}
            - --store=fdb
            - {{ print "--instance=" ($fdb.instance | default (print .Release.Namespace "." $name)) | quote }}
            {{- if $fdb.tlsSecret }}
            - --fdb-tls-certificate-file=/tls/foundationdb/tls.crt
            - --fdb-tls-key-file=/tls/foundationdb/tls.key
            - --fdb-tls-ca-file=/tls/foundationdb/ca.crt
            {{- end }}
            {{- end }}
            {{- if $restores }}
            - {{ print "--restore-from=" $backup.url | quote }}
            - --restore-instance-credentials={{ $backup.instanceCredentials }}
            {{- if $backup.identitySecret }}
            - --restore-identity=/tls/archive-key/identity
            {{- end }}
            {{- end }}
            {{- range .Values.extraArgs }}
            - {{ quote . }}
            {{- end }}
          env:
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            {{- if $fdb.configMap }}
            - name: KVTOOL_FDB_CONNECTION_STRING
              valueFrom:
                configMapKeyRef: {name: {{ quote $fdb.configMap }}, key: cluster-file}
            {{- else if $fdb.connectionString }}
            - {name: KVTOOL_FDB_CONNECTION_STRING, value: {{ quote $fdb.connectionString }}}
            {{- end }}
            {{- if $hasTls }}
            # These variables are for `kubectl exec`.
            - {name: KVTOOL_ENDPOINTS, value: "https://localhost:2379"}
            {{- include "kvtool.clientVariables" . | nindent 12 }}
            {{- end }}
          {{- if and $restores $backup.credentialsSecret }}
          envFrom:
            - secretRef: {name: {{ quote $backup.credentialsSecret }}}
          {{- end }}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
          startupProbe:
            httpGet: {path: /livez, port: metrics}
            timeoutSeconds: 5
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            timeoutSeconds: 5
            periodSeconds: 2
            failureThreshold: 5
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            {{- if $isRaft }}
            - {name: data, mountPath: /var/lib/kvtool}
            - {name: size, mountPath: /etc/kvtool, readOnly: true}
            {{- end }}
            {{- range $key, $_ := $secrets }}
            - {name: {{ $key }}, mountPath: /tls/{{ $key }}, readOnly: true}
            {{- end }}
            {{- if and $restores $backup.volume }}
            - {name: archive, mountPath: /archive, readOnly: true}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        {{- if $isRaft }}
        - {name: size, configMap: {name: {{ $name }}}}
        {{- end }}
        {{- range $key, $secret := $secrets }}
        - {name: {{ $key }}, secret: {secretName: {{ quote $secret }}, defaultMode: 288}}
        {{- end }}
        {{- if and $restores $backup.volume }}
        - {{ merge (dict "name" "archive") $backup.volume | toJson }}
        {{- end }}
  {{- if $isRaft }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- if kindIs "string" .Values.storage.className }}
        storageClassName: {{ quote .Values.storage.className }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size }}}
  {{- end }}
