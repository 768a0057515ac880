{{- /* Refuses values that would lose data or the quorum. This file renders nothing. */ -}}
{{- include "kvtool.defaults" . -}}
{{- $name := include "kvtool.name" . -}}
{{- $backup := .Values.backup -}}
{{- if gt (len $name) 52 }}
{{- fail "the name of the release is too long: use at most 45 characters" }}
{{- end }}
{{- $secrets := include "kvtool.secrets" . | fromYaml }}
{{- $isRaft := not (include "kvtool.fdb" .) }}
{{- if and .Values.tenants.enabled (or (not $secrets.client) $secrets.root) }}
{{- fail "tenants.enabled needs client certificates, and no root password: check tls.mode, tls.clientAuth and auth" }}
{{- end }}
{{- if and (not $secrets.client) (not $secrets.root) (or $secrets.server (ne (.Values.service.type | default "ClusterIP") "ClusterIP")) }}
{{- fail "every client could read and write all keys: set auth.secret, or use client certificates" }}
{{- end }}
{{- if and $isRaft $secrets.root (not $secrets.peer) (not .Values.networkPolicy.enabled) (not (contains "--peer-allow-unauthenticated" (toJson .Values.extraArgs))) }}
{{- fail "every pod could bypass the password through the peer port: use TLS or networkPolicy.enabled=true. If something else protects port 2380, add --peer-allow-unauthenticated to extraArgs." }}
{{- end }}
{{- if contains "FORCE_NEW_CLUSTER" (toJson .Values.extraEnv) }}
{{- fail "extraEnv would force a new cluster in every pod: run `kvtool force-new-cluster --online` in one" }}
{{- end }}
{{- if and .Values.auth.secret .Values.auth.rootPassword }}
{{- fail "set only one of auth.secret and auth.rootPassword" }}
{{- end }}
{{- if and (compact (values .Values.tls.secrets)) (ne .Values.tls.mode "existing") }}
{{- fail "tls.secrets needs tls.mode=existing" }}
{{- end }}
{{- if and .Values.tls.issuerRef (ne .Values.tls.mode "cert-manager") }}
{{- fail "tls.issuerRef needs tls.mode=cert-manager" }}
{{- end }}
{{- if and (or .Values.restore.from .Values.restore.at) (not (and $isRaft .Values.restore.from)) }}
{{- fail "restore.at needs restore.from, and both need the Raft backend: for FoundationDB, use `kvtool snapshot restore`" }}
{{- end }}
{{- if and .Values.follow.url (or .Values.restore.from .Values.tenants.enabled (not $isRaft)) }}
{{- fail "follow.url needs the Raft backend, and conflicts with restore.from and tenants.enabled" }}
{{- end }}
{{- if and .Values.follow.url (not $secrets.client) (ne (.Values.service.type | default "ClusterIP") "ClusterIP") }}
{{- fail "a standby asks for passwords only if its source does: change service.type once follow.url is removed" }}
{{- end }}
{{- if $backup.url }}
{{- if not (or $backup.recipients $backup.unencrypted) }}
{{- fail "backup.url needs backup.recipients, or else backup.unencrypted=true" }}
{{- end }}
{{- if and $backup.recipients $backup.restore (not $backup.identitySecret) $isRaft }}
{{- fail "the servers need backup.identitySecret to restore an encrypted archive: set it, or backup.restore=false" }}
{{- end }}
{{- if and (not .Values.restore.from) (ne (hasPrefix "/archive" $backup.url) (not (empty $backup.volume))) }}
{{- fail "backup.volume and a backup.url in /archive require each other" }}
{{- end }}
{{- end }}

{{- /* The remaining checks compare an upgrade with the running release. `helm template` skips them. */}}
{{- include "kvtool.bitnami.checks" . }}
{{- $unless := "If the values of the release are missing, add --reuse-values. Otherwise" }}
{{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
{{- $annotations := .metadata.annotations | default dict }}
{{- if and $.Values.follow.url (regexMatch (printf `"--follow=https?://%s[.:]` $name) (toJson .spec.template.spec.containers)) }}
{{- fail (printf "%s still follows %s, and could fence it: promote that standby and remove its follow.url first" .metadata.name $name) }}
{{- end }}
{{- $isOwn := eq (get $annotations "kvtool/chart") $.Chart.Name }}
{{- if and (eq $.Chart.Name "kvtool") (not (hasKey $annotations "kvtool/chart")) }}
{{- $isOwn = contains (print "$(POD)." .metadata.name "-members.$(NAMESPACE)") (toJson .spec.template.spec.containers) }}
{{- end }}
{{- if and $isOwn (eq (get $annotations "meta.helm.sh/release-name") $.Release.Name) (ne .metadata.name $name) }}
{{- fail (printf "the name %s would replace %s with an empty cluster. %s keep bitnami, nameOverride and fullnameOverride as they were." $name .metadata.name $unless) }}
{{- end }}
{{- end }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $container := first .spec.template.spec.containers }}
{{- $flags := dict }}
{{- range $container.args }}{{ $_ := set $flags (splitn "=" 2 .)._0 ((splitn "=" 2 .)._1 | default "true") }}{{ end }}
{{- if ne (not (empty .spec.volumeClaimTemplates)) $isRaft }}
{{- fail (printf "an upgrade cannot change the backend. %s install another release, and move the data with `kvtool migrate`." $unless) }}
{{- end }}
{{- if or (ne .spec.serviceName (include "kvtool.members" $)) (and $isRaft (ne (first .spec.volumeClaimTemplates).metadata.name $.Values.storage.name)) }}
{{- fail (printf "an upgrade cannot rename the members or their volumes. %s keep the values bitnami and storage.name as they were." $unless) }}
{{- end }}
{{- if and $isRaft (ne (hasKey $flags "--peer-cert-file") (hasKey $secrets "peer")) }}
{{- fail (printf "an upgrade cannot turn TLS on or off, because that changes the peer URLs. %s install a release with another name." $unless) }}
{{- end }}
{{- $rule := $.Values.tenants.enabled | ternary $.Values.tenants.from "" }}
{{- $change := get $flags "--instance-from-change" | default 0 | int }}
{{- if and (ne (get $flags "--instance-from") $rule) (le (int $.Values.tenants.change) $change) (not (contains "-instance-from" (toJson $.Values.extraArgs))) }}
{{- fail (printf "the upgrade changes tenants.enabled or tenants.from, so clients would get other keys. %s set tenants.change=%d." $unless (add1 $change)) }}
{{- end }}

{{- $server := dig "metadata" "annotations" dict (lookup "v1" "Secret" $.Release.Namespace (print $name "-server")) }}
{{- $mode := dig "annotations" "kvtool/tls-mode" "" .metadata }}
{{- if and (eq $mode "generated") (ne $.Values.tls.mode $mode) (not (hasKey $server "helm.sh/resource-policy")) }}
{{- fail "the upgrade would delete the Secrets of the running pods: upgrade with tls.mode=generated first" }}
{{- end }}
{{- $changes := dict }}
{{- if not (has $.Values.tls.mode (list $mode "existing")) }}
{{- $_ := set $changes "tls" (printf "changes tls.mode from %s to %s" $mode $.Values.tls.mode) }}
{{- else if and (hasKey $flags "--client-cert-auth") (not $secrets.client) }}
{{- $_ := set $changes "tls" "stops asking for client certificates" }}
{{- end }}
{{- $hosts := dig "annotations" "kvtool/hosts" "" .metadata | splitList " " | compact }}
{{- range concat $.Values.tls.hosts $.Values.tls.addresses }}{{ $hosts = without $hosts . }}{{ end }}
{{- $type := dig "spec" "type" "ClusterIP" (lookup "v1" "Service" $.Release.Namespace $name) }}
{{- if or $hosts (not (has $type (list "ClusterIP" $.Values.service.type))) }}
{{- $_ := set $changes "addresses" "changes service.type, or removes one of tls.hosts or tls.addresses" }}
{{- end }}
{{- range get $flags "--instances-operators" | splitList "," | compact }}
{{- if and $.Values.tenants.enabled (not (has . $.Values.tenants.operators)) }}
{{- $_ := set $changes "operators" (printf "makes the operator %s a tenant, whose keys start empty" .) }}
{{- end }}
{{- end }}
{{- /* A restarted member must trust the others, and they it. */}}
{{- range .spec.template.spec.volumes }}
{{- if and (eq .name "peer") $secrets.peer }}
{{- $old := dig "data" "ca.crt" "" (lookup "v1" "Secret" $.Release.Namespace .secret.secretName) | b64dec | trim }}
{{- $new := dig "data" "ca.crt" "" (lookup "v1" "Secret" $.Release.Namespace $secrets.peer) | b64dec | trim }}
{{- if not (or (contains $old $new) (contains $new $old)) }}
{{- fail (printf "the pods would not trust each other: put both CAs into ca.crt of the Secrets %s and %s first" .secret.secretName $secrets.peer) }}
{{- end }}
{{- end }}
{{- end }}
{{- if and (or (hasKey $flags "--root-password-file") (hasPrefix "/tls/root/" (get $flags "--follow-password-file"))) (not $secrets.root) }}
{{- $_ := set $changes "auth" "removes the root password from the pods, while authentication stays on" }}
{{- end }}
{{- if and (lookup "apps/v1" "Deployment" $.Release.Namespace (print $name "-backup")) (not $backup.url) }}
{{- $_ := set $changes "backup" "ends the backup" }}
{{- end }}
{{- if and (not $isRaft) (ne (get $flags "--instance") (include "kvtool.instance" $)) }}
{{- $_ := set $changes "instance" "serves another instance of FoundationDB" }}
{{- end }}
{{- range $key, $text := $changes }}
{{- if not (has $key $.Values.confirm) }}
{{- fail (printf "the upgrade %s. %s set 'confirm={%s}'." $text $unless $key) }}
{{- end }}
{{- end }}

{{- if $isRaft }}
{{- /* A removed member is not ready, so the pods beyond the ready ones no longer count. */}}
{{- $size := dig "data" "size" (toString .spec.replicas) (lookup "v1" "ConfigMap" $.Release.Namespace $name) | int }}
{{- $ready := dig "readyReplicas" 0 .status | int }}
{{- $members := max $size $ready }}
{{- $pods := max $.Values.replicas $.Values.keepPods }}
{{- if lt $pods (int .spec.replicas) }}
{{- range $index := until (int $.Values.replicas) }}
{{- $pod := lookup "v1" "Pod" $.Release.Namespace (printf "%s-%d" $name $index) }}
{{- range dig "status" "conditions" list $pod }}
{{- if and (eq .type "Ready") (ne .status "True") (lt $pods $size) (gt (mul 2 $ready) $size) }}
{{- fail (printf "no member is removed while %s is not ready, and the cluster needs the other pods: repair that pod first" $pod.metadata.name) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- $waits := and (contains "KVTOOL_SHUTDOWN_WAIT" (toJson $container.env)) (ge (int .spec.template.spec.terminationGracePeriodSeconds) 300) (eq (dig "currentRevision" "" .status) (dig "updateRevision" "" .status)) }}
{{- if and (not $waits) (le (mul 2 $pods) $members) }}
{{- fail (printf "these pods may stop before they have left the cluster, and all but %d of %d would take the quorum with them: upgrade with keepPods=%d, wait until only %d of the pods are ready, and then upgrade with keepPods=0" (int $.Values.replicas) $members $members (int $.Values.replicas)) }}
{{- end }}
{{- end }}
{{- end }}
