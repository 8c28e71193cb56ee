{{- define "millrace.name" -}}
{{- if contains "millrace" .Release.Name }}{{ .Release.Name }}{{ else }}{{ .Release.Name }}-millrace{{ end }}
{{- end }}

{{- define "millrace.selector" -}}
app.kubernetes.io/name: millrace
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "millrace.labels" -}}
{{ include "millrace.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- /* The addresses of the seed brokers. */ -}}
{{- define "millrace.seeds" -}}
{{- $name := include "millrace.name" . -}}
{{- range $i := until (int .Values.seeds) }}{{ if $i }},{{ end }}{{ $name }}-{{ $i }}.{{ $name }}-brokers.{{ $.Release.Namespace }}.svc:7072{{ end }}
{{- end }}

{{- /* YAML reads off and on without quotes as false and true. */ -}}
{{- define "millrace.security" -}}
{{- $text := toString .Values.security -}}
{{- if eq $text "false" }}off{{ else if eq $text "true" }}on{{ else }}{{ $text }}{{ end }}
{{- end }}

{{- /* Empty if AMQP is off. With --reuse-values, the values of an older chart have no section amqp. */ -}}
{{- define "millrace.hasAmqp" -}}
{{- if and .Values.amqp .Values.amqp.enabled }}true{{ end }}
{{- end }}

{{- /* KEY=VALUE for a list of both. Helm reads each number as a float, and would print a million as 1e+06. */ -}}
{{- define "millrace.setting" -}}
{{- $key := first . }}{{ $value := last . }}
{{- if kindIs "map" $value }}
{{- fail (printf "settings.%s is a map, but a setting key must be a single name that contains dots. With --set, escape the dots: 'settings.stop\\.grace=20s'" $key) }}
{{- end }}
{{- $key }}={{ if kindIs "string" $value }}{{ $value }}{{ else }}{{ toJson $value }}{{ end }}
{{- end }}

{{- /* What to do before a first installation. */ -}}
{{- define "millrace.certificates" }}
{{- $name := include "millrace.name" . }}
A new cluster is secured by default, so its brokers need certificates. Create them, then install again:

  millrace cert create --kubernetes {{ $name }}-tls --also {{ $name }}.{{ .Release.Namespace }}.svc --brokers {{ range $i := until (int .Values.replicas) }}{{ if $i }},{{ end }}{{ add $i 1 }}={{ $name }}-{{ $i }}.{{ $name }}-brokers.{{ $.Release.Namespace }}.svc{{ end }}
  kubectl -n {{ .Release.Namespace }} apply -f certs/{{ $name }}-tls.yaml
  helm install ... --wait --set tls.secret={{ $name }}-tls

Or disable security, which gives every client full access: --set security=off
{{ end }}

{{/* Shell commands that add the broker's own address for Kafka's clients outside of the cluster to its arguments. */}}
{{- define "millrace.kafkaOutside" -}}
{{- if and .Values.kafka.enabled .Values.kafka.outside -}}
outside=({{ join " " .Values.kafka.outside }}) && address=${outside[${POD_NAME##*-}]} && set -- "$@" --set kafka.outside-port=9093 --set kafka.outside-advertised-host=${address%:*} --set kafka.outside-advertised-port=${address##*:} &&{{ " " }}
{{- end -}}
{{- end }}
