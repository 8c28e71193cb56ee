{{- include "millrace.defaults" . -}}
{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
{{ include "millrace.metadata" (list . "" .Values.serviceMonitor.labels) }}
spec:
  selector:
    matchLabels:
      {{- include "millrace.selector" . | nindent 6 }}
      app.kubernetes.io/component: brokers
  endpoints:
    - port: http
      path: /metrics
      interval: {{ .Values.serviceMonitor.interval }}
      {{- if include "millrace.hasTls" . }}
      scheme: https
      tlsConfig:
        serverName: millrace
        ca:
          {{- include "millrace.authority" . | nindent 10 }}
      {{- end }}
      {{- with .Values.serviceMonitor.token }}
      authorization:
        credentials:
          {{- toYaml . | nindent 10 }}
      {{- end }}
{{- end }}
