{{- define "common.names.fullname" }}{{ .Release.Name }}-etcd{{ end }}
{{- $name := include "common.names.fullname" . }}
{{- $labels := dict "app.kubernetes.io/name" "etcd" "app.kubernetes.io/instance" .Release.Name | toJson }}
{{- $domain := printf "%s-headless.%s.svc.%s" $name .Release.Namespace .Values.clusterDomain }}
{{- $peers := list }}
{{- range until (int .Values.replicaCount) }}
{{- $peers = append $peers (printf "%s-%d=http://%s-%d.%s:2380" $name . $name . $domain) }}
{{- end }}
{{- $member := list "--name=$(POD)" "--data-dir=/bitnami/etcd/data" (print "--initial-cluster=" (join "," $peers))
  (printf "--initial-advertise-peer-urls=http://$(POD).%s:2380" $domain) }}
# The test turns authentication on with this password.
apiVersion: v1
kind: Secret
metadata: {name: {{ $name }}, labels: {{ $labels }}}
data: {etcd-root-password: {{ b64enc "root-secret" }}}
---
apiVersion: v1
kind: Service
metadata: {name: {{ $name }}, labels: {{ $labels }}}
spec: {selector: {{ $labels }}, ports: [{name: client, port: 2379}]}
---
apiVersion: v1
kind: Service
metadata: {name: {{ $name }}-headless, labels: {{ $labels }}}
spec: {selector: {{ $labels }}, clusterIP: None, publishNotReadyAddresses: true}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: {{ $name }}, labels: {{ $labels }}}
spec:
  serviceName: {{ $name }}-headless
  replicas: {{ .Values.replicaCount }}
  podManagementPolicy: Parallel
  selector: {matchLabels: {{ $labels }}}
  template:
    metadata: {labels: {{ $labels }}}
    spec:
      securityContext: {runAsUser: 1001, fsGroup: 1001}
      containers:
        - name: etcd
          image: localhost/etcd:3.7.5
          args:
            {{- toYaml $member | nindent 12 }}
            # The writer logs in for each write.
            - --bcrypt-cost=4
            - --listen-peer-urls=http://0.0.0.0:2380
            - --listen-client-urls=http://0.0.0.0:2379
            - --advertise-client-urls=http://$(POD).{{ $domain }}:2379,http://{{ $name }}:2379
          env: &env [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
          readinessProbe: {httpGet: {path: /readyz, port: 2379}, periodSeconds: 2, timeoutSeconds: 5}
          volumeMounts: [&data {name: data, mountPath: /bitnami/etcd}]
      {{- with .Values.startFromSnapshot }}
      initContainers:
        - name: restore
          image: localhost/etcdutl:3.7.5
          args: {{ concat (list "snapshot" "restore" (print "/snapshot/" .snapshotFilename)) $member | toJson }}
          env: *env
          volumeMounts: [*data, {name: snapshot, mountPath: /snapshot}]
      volumes: [{name: snapshot, persistentVolumeClaim: {claimName: {{ .existingClaim }}}}]
      {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
