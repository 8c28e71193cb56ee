{{- /* The sources of the certificates. */ -}}

{{- /* The prefix of the brokers' Secrets; empty unless each broker has its own. */ -}}
{{- define "millrace.secretPrefix" -}}
{{- with .Values.tls }}
{{- if .secretPrefix }}{{ .secretPrefix }}{{ else if .issuerRef }}{{ include "millrace.name" $ }}-tls{{ end }}
{{- end }}
{{- end }}

{{- /* The Secret with the certificate for clients, or nothing. */ -}}
{{- define "millrace.clientsSecret" -}}
{{- with .Values.tls.clients }}
{{- if .secret }}{{ .secret }}{{ else if .issuerRef }}{{ include "millrace.name" $ }}-tls-clients{{ end }}
{{- end }}
{{- end }}

{{- define "millrace.hasTls" -}}
{{- if or .Values.tls.secret (include "millrace.secretPrefix" .) }}true{{ end }}
{{- end }}

{{- /* Empty unless clients must authenticate. */ -}}
{{- define "millrace.isSecured" -}}
{{- if not (has (include "millrace.security" .) (list "off" "brokers")) }}{{ include "millrace.hasTls" . }}{{ end }}
{{- end }}

{{- /* The security setting of the installed brokers: "none" if they have no certificates, and empty if that is unknown. */ -}}
{{- define "millrace.installedSecurity" -}}
{{- with (include "millrace.installed" . | fromJson).spec }}
  {{- $pod := .template.spec }}{{ $security := "none" }}
  {{- range $pod.volumes }}{{ if eq .name "tls" }}{{ $security = "auto" }}{{ end }}{{ end }}
  {{- range (first $pod.containers).args }}
    {{- if and (ne $security "none") (hasPrefix "security=" .) }}{{ $security = trimPrefix "security=" . }}{{ end }}
  {{- end }}
  {{- $security }}
{{- end }}
{{- end }}

{{- /* The place of the brokers' CA, in the form of a ServiceMonitor. */ -}}
{{- define "millrace.authority" -}}
{{- with .Values.tls }}
{{- if .authorities.configMap -}}
configMap: {name: {{ quote .authorities.configMap }}, key: {{ quote .authorities.key }}}
{{- else if .secret -}}
secret: {name: {{ quote .secret }}, key: ca.pem}
{{- else -}}
secret: {name: {{ include "millrace.secretPrefix" $ }}-1, key: ca.crt}
{{- end }}
{{- end }}
{{- end }}

{{- /*
One volume with the Secrets of all brokers. It also lists those of future brokers, up to a multiple of 16, so that a new
broker does not change the pod template.
*/ -}}
{{- define "millrace.brokerSecrets" -}}
projected:
  defaultMode: 0440
  sources:
    {{- range $ordinal := until (mul 16 (div (add .Values.replicas 15) 16) | int) }}
    {{- $id := add1 $ordinal }}
    - secret:
        name: {{ include "millrace.secretPrefix" $ }}-{{ $id }}
        optional: {{ ge $ordinal (int $.Values.seeds) }}
        items:
          - {key: tls.crt, path: {{ $id }}.pem}
          - {key: tls.key, path: {{ $id }}.key}
          {{- if not $.Values.tls.authorities.configMap }}
          - {key: ca.crt, path: {{ $id }}.ca.pem}
          {{- end }}
    {{- end }}
{{- end }}
