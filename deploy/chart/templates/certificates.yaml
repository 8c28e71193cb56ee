{{- include "millrace.defaults" . -}}
{{- /* The fields that all Certificates share, for a list of the context and the hosts. */ -}}
{{- define "millrace.certificateFields" -}}
{{- $ := first . }}{{ $hosts := dict }}
{{- range last . | compact | uniq }}
  {{- $field := regexMatch "^[0-9.]+$|:" . | ternary "ipAddresses" "dnsNames" }}
  {{- $_ := set $hosts $field (append (get $hosts $field | default list) (trimAll "[]" .)) }}
{{- end -}}
duration: {{ $.Values.tls.duration }}
renewBefore: {{ $.Values.tls.renewBefore }}
privateKey:
  rotationPolicy: Always
{{ toYaml $hosts }}
{{- end }}

{{- $tls := .Values.tls }}{{ $name := include "millrace.name" . }}{{ $service := print $name "." .Release.Namespace }}
{{- $clientHosts := $tls.clients.dnsNames }}
{{- range $ordinal := until (int .Values.replicas) }}
{{- $id := add1 $ordinal | toString }}{{ $outside := "" }}
{{- if lt $ordinal (len $.Values.kafka.outside) }}
  {{- $outside = regexReplaceAll ":[0-9]+$" (index $.Values.kafka.outside $ordinal) "" }}
{{- else if $.Values.outside.enabled }}
  {{- $outside = replace "{id}" $id $.Values.outside.host }}
{{- end }}
{{- $clientHosts = append $clientHosts $outside }}
{{- if $tls.issuerRef }}
{{- $pod := printf "%s-%d.%s" $name $ordinal (include "millrace.domain" $) }}
{{- $hosts := list $pod $name $service (print $service ".svc") (print $service ".svc.cluster.local") (printf "%s-console.%s.svc" $name $.Release.Namespace) $outside }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
{{ include "millrace.metadata" (list $ (print "-tls-" $id)) }}
spec:
  secretName: {{ include "millrace.secretPrefix" $ }}-{{ $id }}
  issuerRef: {{ toJson $tls.issuerRef }}
  commonName: {{ $name }}-{{ $ordinal }}
  uris: ["millrace:broker:{{ $id }}"]
  usages: [digital signature, key encipherment, server auth, client auth]
  {{- /* Prometheus and commands inside the pod use the last three names. */}}
  {{- include "millrace.certificateFields" (list $ (concat $hosts $tls.dnsNames (list "millrace" "localhost" "127.0.0.1"))) | nindent 2 }}
{{- end }}
{{- end }}
{{- if $tls.clients.issuerRef }}
{{- if not (compact $clientHosts) }}
{{- fail "tls.clients.issuerRef needs a host name for the certificate. Set tls.clients.dnsNames." }}
{{- end }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
{{ include "millrace.metadata" (list . "-tls-clients") }}
spec:
  secretName: {{ include "millrace.clientsSecret" . }}
  issuerRef: {{ toJson $tls.clients.issuerRef }}
  usages: [digital signature, key encipherment, server auth]
  {{- include "millrace.certificateFields" (list . $clientHosts) | nindent 2 }}
{{- end }}
