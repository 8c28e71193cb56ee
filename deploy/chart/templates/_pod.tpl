{{- /* The parts of a pod, except the broker's container. */ -}}

{{- /* The fields that all pods of the chart share. */ -}}
{{- define "millrace.podFields" -}}
# Service links would set variables such as MILLRACE_PORT, which look like settings.
enableServiceLinks: false
automountServiceAccountToken: false
securityContext:
  {{- toYaml (.Values.podSecurityContext | default dict) | nindent 2 }}
{{- with .Values.nodeSelector }}
nodeSelector:
  {{- include "millrace.strings" . | nindent 2 }}
{{- end }}
{{- range $key, $value := pick .Values "imagePullSecrets" "priorityClassName" "tolerations" }}
{{- if $value }}
{{ dict $key $value | toYaml }}
{{- end }}
{{- end }}
{{- end }}

{{- /* The fields that all containers of the chart share. */ -}}
{{- define "millrace.containerFields" -}}
{{- with .Values.image -}}
image: "{{ .repository }}{{ if .digest }}@{{ .digest }}{{ else }}:{{ include "millrace.text" (.tag | default $.Chart.AppVersion) }}{{ end }}"
imagePullPolicy: {{ .pullPolicy }}
{{- end }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  {{- toYaml (.Values.securityContext | default dict) | nindent 2 }}
{{- end }}

{{- define "millrace.placement" -}}
{{- $brokers := dict "labelSelector" (dict "matchLabels" (include "millrace.selector" . | fromYaml)) }}
{{- $term := merge (dict "topologyKey" "kubernetes.io/hostname") $brokers -}}
affinity:
  {{- with .Values.affinity }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
  {{- if not (hasKey .Values.affinity "podAntiAffinity") }}
  podAntiAffinity:
    {{- if eq .Values.antiAffinity "required" }}
    requiredDuringSchedulingIgnoredDuringExecution:
      {{- list $term | toYaml | nindent 6 }}
    {{- else }}
    preferredDuringSchedulingIgnoredDuringExecution:
      {{- list (dict "weight" 100 "podAffinityTerm" $term) | toYaml | nindent 6 }}
    {{- end }}
  {{- end }}
topologySpreadConstraints:
  {{- $zones := dict "maxSkew" 1 "topologyKey" "topology.kubernetes.io/zone" "whenUnsatisfiable" "ScheduleAnyway" }}
  {{- range .Values.topologySpreadConstraints | default (list $zones) }}
  {{- list (hasKey . "labelSelector" | ternary . (merge (deepCopy .) $brokers)) | toYaml | nindent 2 }}
  {{- end }}
{{- end }}

{{- /* The read-only volumes, by name. Each is mounted whole at /etc/millrace/NAME, so Kubernetes updates its files. */ -}}
{{- define "millrace.fileVolumes" -}}
chart:
  configMap: {name: {{ include "millrace.name" . }}-chart}
{{- if include "millrace.secretPrefix" . }}
tls:
  {{- include "millrace.brokerSecrets" . | nindent 2 }}
{{- end }}
{{- if include "millrace.definitions" . }}
declared:
  downwardAPI:
    items: [{path: definitions.json, fieldRef: {apiVersion: v1, fieldPath: "metadata.annotations['millrace.io/definitions']"}}]
{{- end }}
{{- with .Values.tls.authorities.configMap }}
authorities:
  configMap: {name: {{ quote . }}}
{{- end }}
{{- $secrets := dict "tls" .Values.tls.secret "tls-clients" (include "millrace.clientsSecret" .) "mirror" .Values.mirrorSecret }}
{{- range $name, $secret := $secrets }}
{{- if $secret }}
{{ $name }}:
  secret: {secretName: {{ quote $secret }}, defaultMode: 0440}
{{- end }}
{{- end }}
{{- with .Values.admin.secret }}
# It is optional, so that brokers still start after the Secret has been deleted.
admin:
  secret: {secretName: {{ quote . }}, defaultMode: 0440, optional: true}
{{- end }}
{{- end }}

{{- define "millrace.serviceAccount" -}}
{{- if .Values.serviceAccountName }}{{ .Values.serviceAccountName }}{{ else if .Values.rackFromNode }}{{ include "millrace.name" . }}{{ end }}
{{- end }}

{{- /* The init container that reads the rack from the node. Only it gets a token for the API server. */ -}}
{{- define "millrace.rackContainer" -}}
- name: rack
  {{- include "millrace.containerFields" . | nindent 2 }}
  command: [bash, -c, 'millrace node-label "$NODE_NAME" "$RACK_LABEL" >/tmp/rack']
  env:
    - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
    - {name: RACK_LABEL, value: {{ quote .Values.rackLabel }}}
  resources:
    {{- toYaml (.Values.resources | default dict) | nindent 4 }}
  volumeMounts:
    - {name: tmp, mountPath: /tmp}
    - {name: rack-token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
{{- end }}
