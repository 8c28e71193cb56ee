{{- /* Names and labels. */ -}}

{{- define "millrace.name" -}}
{{- if contains "millrace" .Release.Name }}{{ .Release.Name }}{{ else }}{{ .Release.Name }}-millrace{{ end }}
{{- end }}

{{- /* The domain of the pods' host names. */ -}}
{{- define "millrace.domain" -}}
{{ include "millrace.name" . }}-brokers.{{ .Release.Namespace }}.svc
{{- end }}

{{- define "millrace.selector" -}}
app.kubernetes.io/name: millrace
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- /* The labels of an object, for a list of the context and additional labels. */ -}}
{{- define "millrace.labels" -}}
{{- $ := first . }}
{{- $labels := dict "app.kubernetes.io/version" (replace "+" "_" $.Chart.AppVersion) "app.kubernetes.io/managed-by" $.Release.Service }}
{{- include "millrace.strings" (mergeOverwrite $labels $.Values.commonLabels (last .) (include "millrace.selector" $ | fromYaml)) }}
{{- end }}

{{- /* The metadata of an object, for a list of the context, a suffix of the name, and optionally labels and annotations. */ -}}
{{- define "millrace.metadata" -}}
{{- $ := first . }}{{ $optional := concat (slice . 2) (list dict dict) -}}
metadata:
  name: {{ include "millrace.name" $ }}{{ index . 1 }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "millrace.labels" (list $ (first $optional)) | nindent 4 }}
  {{- with index $optional 1 }}
  annotations:
    {{- include "millrace.strings" . | nindent 4 }}
  {{- end }}
{{- end }}

{{- /* The installed StatefulSet as JSON. It is empty without access to the cluster, as in `helm template` and Argo CD. */ -}}
{{- define "millrace.installed" -}}
{{ lookup "apps/v1" "StatefulSet" .Release.Namespace (include "millrace.name" .) | toJson }}
{{- end }}
