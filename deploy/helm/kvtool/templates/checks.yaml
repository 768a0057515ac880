{{- /* Refuses values that would lose data or the quorum. This file renders nothing. */ -}}
{{- $name := include "kvtool.name" . -}}
{{- $backup := .Values.backup -}}
{{- if gt (len $name) 52 }}
{{- fail "the name of the release is too long: use at most 45 characters" }}
{{- end }}
{{- if and .Values.tenants.enabled (eq .Values.tls.mode "none") }}
{{- fail "tenants.enabled needs client certificates: set another tls.mode" }}
{{- end }}
{{- if $backup.url }}
{{- if not (or $backup.recipients $backup.unencrypted) }}
{{- fail "backup.url needs backup.recipients, or else backup.unencrypted=true" }}
{{- end }}
{{- if and $backup.recipients $backup.restore (not $backup.identitySecret) (not (include "kvtool.fdb" .)) }}
{{- fail "the servers need backup.identitySecret to restore an encrypted archive: set it, or backup.restore=false" }}
{{- end }}
{{- if ne (hasPrefix "/archive" $backup.url) (not (empty $backup.volume)) }}
{{- fail "backup.volume and a backup.url in /archive require each other" }}
{{- end }}
{{- end }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- if ne (empty .spec.volumeClaimTemplates) (not (empty (include "kvtool.fdb" $))) }}
{{- fail "an upgrade cannot change the backend: install another release, and move the data with `kvtool migrate`" }}
{{- end }}
{{- if .spec.volumeClaimTemplates }}
{{- $hadTls := contains "--peer-cert-file" (toJson .spec.template.spec.containers) }}
{{- if eq $hadTls (eq $.Values.tls.mode "none") }}
{{- fail "an upgrade cannot turn TLS on or off, because that changes the peer URLs: install another release" }}
{{- end }}
{{- /* A removed member is not ready, so the pods beyond the ready ones no longer count. */ -}}
{{- $size := dig "data" "size" (toString .spec.replicas) (lookup "v1" "ConfigMap" $.Release.Namespace $name) | int }}
{{- $members := max $size (dig "readyReplicas" 0 .status) }}
{{- if le (mul 2 (max $.Values.replicas $.Values.keepPods)) $members }}
{{- fail (printf "stopping all but %d of %d members would lose the quorum: upgrade with keepPods=%d, wait until only %d of the pods are ready, and then upgrade with keepPods=0" (int $.Values.replicas) $members $members (int $.Values.replicas)) }}
{{- end }}
{{- end }}
{{- end }}
