{{- /* The broker's container. */ -}}

{{- define "millrace.brokerContainer" -}}
- name: broker
  {{- include "millrace.containerFields" . | nindent 2 }}
  {{- /* The script is inline, so that a pod keeps its version. It finds the ConfigMap beside the path in $0. */}}
  command:
    {{- list "bash" "-c" (.Files.Get "files/start.sh") "/etc/millrace/chart/start.sh" | toYaml | nindent 4 }}
  args:
    {{- range $settings := list (include "millrace.settings" . | fromYaml) .Values.settings }}
    {{- range $key, $value := include "millrace.strings" $settings | fromYaml }}
    {{- list "--set" (print $key "=" $value) | toYaml | nindent 4 }}
    {{- end }}
    {{- end }}
  env:
    {{- include "millrace.environment" . | nindent 4 }}
    {{- range .Values.extraEnv }}
    {{- $variable := deepCopy . }}
    {{- if not (kindIs "invalid" .value) }}{{ $_ := set $variable "value" (include "millrace.text" .value) }}{{ end }}
    {{- list $variable | toYaml | nindent 4 }}
    {{- end }}
  {{- if or .Values.objectStoreSecret .Values.extraEnvFrom }}
  envFrom:
    {{- with .Values.objectStoreSecret }}
    - secretRef:
        name: {{ quote . }}
    {{- end }}
    {{- with .Values.extraEnvFrom }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- end }}
  ports:
    {{- range $name, $port := merge (include "millrace.insidePorts" . | fromYaml) (include "millrace.outsidePorts" . | fromYaml) }}
    - name: {{ $name }}
      containerPort: {{ $port }}
    {{- end }}
  {{- range $kind, $path := dict "startup" "/livez" "liveness" "/livez" "readiness" "/readyz?serving" }}
  {{- $probe := get $.Values.probes $kind | default dict | deepCopy }}
  {{- if not (pick $probe "exec" "grpc" "tcpSocket") }}
  {{- $probe = merge $probe (dict "httpGet" (dict "path" $path "port" "http")) }}
  {{- end }}
  {{ $kind }}Probe:
    {{- toYaml $probe | nindent 4 }}
  {{- end }}
  lifecycle:
    preStop:
      exec:
        command: [bash, /etc/millrace/chart/guard.sh, stop]
  resources:
    {{- toYaml (.Values.resources | default dict) | nindent 4 }}
  volumeMounts:
    - {name: data, mountPath: /var/lib/millrace}
    - {name: tmp, mountPath: /tmp}
    {{- range $name, $_ := include "millrace.fileVolumes" . | fromYaml }}
    - {name: {{ $name }}, mountPath: /etc/millrace/{{ $name }}, readOnly: true}
    {{- end }}
    {{- with .Values.extraVolumeMounts }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}

{{- /* The settings that all brokers share. An earlier image rejects newer settings, so each appears only if it is used. */ -}}
{{- define "millrace.settings" -}}
{{- $name := include "millrace.name" . }}{{ $domain := include "millrace.domain" . -}}
listen.advertised-host: $(POD_NAME).{{ $domain }}
cluster.advertised-host: $(POD_NAME).{{ $domain }}
cluster.seeds: {{ range $i := until (int .Values.seeds) }}{{ if $i }},{{ end }}{{ $name }}-{{ $i }}.{{ $domain }}:7072{{ end }}
{{- $ports := include "millrace.clientPorts" . | fromYaml }}
kafka.port: {{ $ports.kafka | default -1 }}
amqp.port: {{ $ports.amqp | default -1 }}
amqp.management-port: {{ $ports.management | default -1 }}
{{- with get $ports "schema-registry" }}
schema-registry.port: {{ . }}
{{- end }}
{{- with include "millrace.security" . }}
security: {{ quote . }}
{{- end }}
{{- if .Values.tls.authorities.configMap }}
tls.authorities: /etc/millrace/authorities/{{ .Values.tls.authorities.key }}
{{- end }}
{{- if include "millrace.clientsSecret" . }}
tls.public-certificate: /etc/millrace/tls-clients/tls.crt
tls.public-key: /etc/millrace/tls-clients/tls.key
{{- end }}
{{- if .Values.admin.secret }}
admin.user: {{ quote .Values.admin.user }}
admin.password-file: /etc/millrace/admin/{{ .Values.admin.key }}
{{- end }}
{{- if include "millrace.definitions" . }}
definitions.file: /etc/millrace/declared/definitions.json
{{- end }}
{{- if .Values.mirrorSecret }}
mirror.sources: /etc/millrace/mirror
{{- end }}
{{- if and .Values.console.ingress.enabled (not (include "millrace.isSecured" .)) }}
http.console-hosts: {{ print .Values.console.ingress.host ",localhost" | quote }}
{{- end }}
{{- if and .Values.schemaRegistry.enabled (not (include "millrace.isSecured" .)) }}
{{- $service := print $name "." .Release.Namespace }}
schema-registry.allowed-hosts: {{ $name }},{{ $service }},{{ $service }}.svc,{{ $service }}.svc.cluster.local
{{- end }}
{{- end }}

{{- /* The variables of the launcher, and of the scripts in files/. */ -}}
{{- define "millrace.environment" -}}
- {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
- {name: STATEFUL_SET, value: {{ include "millrace.name" . }}}
- {name: BROKER_DOMAIN, value: {{ include "millrace.domain" . }}}
- {name: SEEDS, value: {{ quote .Values.seeds }}}
- {name: EXIT_ZERO_ON_SIGTERM, value: "1"}
{{- with .Values.heap }}
- {name: MILLRACE_HEAP, value: {{ include "millrace.text" . | quote }}}
{{- end }}
{{- if include "millrace.hasTls" . }}
- {name: CERTIFICATES, value: /etc/millrace/tls}
{{- end }}
{{- if .Values.rackFromNode }}
- {name: RACK_FILE, value: /tmp/rack}
{{- else if .Values.rackLabel }}
- name: MILLRACE_CLUSTER_RACK
  valueFrom:
    fieldRef:
      fieldPath: metadata.labels['{{ .Values.rackLabel }}']
{{- end }}
{{- if and .Values.kafka.enabled .Values.kafka.outside }}
- {name: OUTSIDE_ADDRESSES, value: {{ join " " .Values.kafka.outside | quote }}}
{{- else if and .Values.kafka.enabled .Values.outside.enabled }}
- {name: OUTSIDE_HOST, value: {{ quote .Values.outside.host }}}
{{- if eq .Values.outside.type "NodePort" }}
- {name: OUTSIDE_FIRST_PORT, value: {{ quote .Values.outside.nodePorts.firstBroker }}}
{{- end }}
{{- end }}
{{- end }}
