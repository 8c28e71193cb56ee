{{- /* The ports of a broker, as maps from name to number. */ -}}

{{- define "millrace.clientPorts" -}}
grpc: 7070
{{- if .Values.kafka.enabled }}
kafka: 9092
{{- end }}
{{- if .Values.amqp.enabled }}
amqp: 5672
management: 15672
{{- end }}
{{- if .Values.schemaRegistry.enabled }}
schema-registry: 8081
{{- end }}
{{- end }}

{{- define "millrace.insidePorts" -}}
{{ include "millrace.clientPorts" . }}
http: 7071
cluster: 7072
raft: 7073
payload: 7074
{{- end }}

{{- define "millrace.outsidePorts" -}}
{{- if .Values.outside.enabled }}
grpc: 7070
{{- end }}
{{- if and .Values.kafka.enabled (or .Values.outside.enabled .Values.kafka.outside) }}
kafka-outside: 9093
{{- end }}
{{- if and .Values.amqp.enabled .Values.outside.enabled }}
amqp: 5672
{{- end }}
{{- if and .Values.schemaRegistry.enabled .Values.outside.enabled }}
schema-registry: 8081
{{- end }}
{{- end }}

{{- /* The ports of a Service, for one of these maps. They keep the map's order, so gRPC is the first. */ -}}
{{- define "millrace.servicePorts" -}}
ports:
  {{- range splitList "\n" . }}
  {{- range $name, $port := fromYaml . }}
  - name: {{ $name }}
    port: {{ $port }}
    targetPort: {{ $name }}
  {{- end }}
  {{- end }}
{{- end }}
