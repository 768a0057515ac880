{{/*
APISIX's chart finds the Secret with the root password through this template of Bitnami's library.
All charts of a release share their templates, and the definition in the deepest directory loses. This one
must lose, because it would otherwise rename the objects of other charts.
*/}}
{{- define "common.names.fullname" -}}
{{- include "kvtool.defaults" . -}}
{{- include "kvtool.name" . -}}
{{- end -}}
