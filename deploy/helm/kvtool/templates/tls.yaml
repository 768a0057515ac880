{{- include "kvtool.defaults" . -}}
{{- $name := include "kvtool.name" . -}}
{{- $certificates := include "kvtool.certificates" . | fromYaml -}}
{{- if eq .Values.tls.mode "generated" }}
{{- $authorities := dict }}
{{- range $ca := list "client-ca" "peer-ca" }}
{{- with (lookup "v1" "Secret" $.Release.Namespace (print $name "-" $ca)).data }}
{{- $_ := set $authorities $ca (buildCustomCert (get . "tls.crt") (get . "tls.key")) }}
{{- else }}
{{- $_ := set $authorities $ca (genCA (print $name "-" $ca) 3650) }}
{{- end }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-{{ $ca }}
  # Like the volumes, the CAs outlive the release, so that the clients' certificates stay valid.
  annotations: {helm.sh/resource-policy: keep}
type: kubernetes.io/tls
data:
  tls.crt: {{ (get $authorities $ca).Cert | b64enc }}
  tls.key: {{ (get $authorities $ca).Key | b64enc }}
{{- end }}
{{- range $kind, $wanted := $certificates }}
{{- $ca := get $authorities $wanted.ca }}
{{- $checksum := list $wanted $ca.Cert | toJson | sha256sum }}
{{- $old := lookup "v1" "Secret" $.Release.Namespace (print $name "-" $kind) }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-{{ $kind }}
  # A certificate is issued again when its names or its CA change. It stays for tls.mode=existing.
  annotations: {checksum: {{ quote $checksum }}, helm.sh/resource-policy: keep}
type: kubernetes.io/tls
{{- if eq (dig "metadata" "annotations" "checksum" "" $old) $checksum }}
data: {{ toJson $old.data }}
{{- else }}
{{- $issued := genSignedCert $wanted.commonName ($wanted.addresses | default list) $wanted.hosts 3650 $ca }}
data:
  tls.crt: {{ b64enc $issued.Cert }}
  tls.key: {{ b64enc $issued.Key }}
  ca.crt: {{ b64enc $ca.Cert }}
{{- end }}
{{- end }}
{{- else if eq .Values.tls.mode "cert-manager" }}
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}-self-signed
spec:
  selfSigned: {}
{{- /* Whoever has a certificate from the peers' CA can join, so that CA is never shared. */}}
{{- range $ca := empty .Values.tls.issuerRef | ternary (list "client-ca" "peer-ca") (list "peer-ca") }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-{{ $ca }}
spec:
  isCA: true
  commonName: {{ $name }}-{{ $ca }}
  secretName: {{ $name }}-{{ $ca }}
  duration: 87600h
  # Certificates from before a renewal of the CA must stay valid.
  {{- /* The key may be that of tls.mode=generated. */}}
  {{- $key := dig "data" "tls.key" "" (lookup "v1" "Secret" $.Release.Namespace (print $name "-" $ca)) | b64dec }}
  privateKey: {algorithm: {{ contains "BEGIN RSA" $key | ternary "RSA" "ECDSA" }}, rotationPolicy: Never}
  issuerRef: {name: {{ $name }}-self-signed}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}-{{ $ca }}
spec:
  ca: {secretName: {{ $name }}-{{ $ca }}}
{{- end }}
{{- range $kind, $wanted := $certificates }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-{{ $kind }}
spec:
  commonName: {{ quote $wanted.commonName }}
  dnsNames: {{ toJson $wanted.hosts }}
  ipAddresses: {{ toJson ($wanted.addresses | default list) }}
  usages: [digital signature, server auth, client auth]
  secretName: {{ $name }}-{{ $kind }}
  privateKey: {algorithm: ECDSA, rotationPolicy: Always}
  issuerRef: {{ and (ne $kind "peer") $.Values.tls.issuerRef | default (dict "name" (print $name "-" $wanted.ca)) | toJson }}
{{- end }}
{{- end }}
