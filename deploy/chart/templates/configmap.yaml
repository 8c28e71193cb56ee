{{- include "millrace.defaults" . -}}
{{- /* `helm template` prints no notes, so the warnings are also comments. */ -}}
{{- range include "millrace.warnings" . | splitList "\n" | compact }}
# WARNING: {{ . }}
{{- end }}
apiVersion: v1
kind: ConfigMap
{{ include "millrace.metadata" (list . "-chart") }}
data:
  # These two are not in the pod template, because a change must not restart the brokers.
  replicas: {{ quote .Values.replicas }}
  stop-wait-seconds: "{{ if .Values.guard.enabled }}{{ int .Values.guard.stopWaitSeconds }}{{ else }}0{{ end }}"
  {{- (.Files.Glob "files/guard.sh").AsConfig | nindent 2 }}
