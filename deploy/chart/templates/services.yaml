{{- include "millrace.defaults" . -}}
# Bootstrap service. Clients start at any ready broker, then connect to the leaders through the headless service.
apiVersion: v1
kind: Service
{{ include "millrace.metadata" (list . "" dict .Values.service.annotations) }}
spec:
  {{- /* The default is omitted, so that an upgrade keeps a type that was set with kubectl. */}}
  {{- if ne .Values.service.type "ClusterIP" }}
  type: {{ .Values.service.type }}
  {{- end }}
  selector:
    {{- include "millrace.selector" . | nindent 4 }}
  {{- include "millrace.servicePorts" (include "millrace.clientPorts" .) | nindent 2 }}
---
# Headless service with one DNS name per broker.
apiVersion: v1
kind: Service
{{ include "millrace.metadata" (list . "-brokers" (dict "app.kubernetes.io/component" "brokers")) }}
spec:
  clusterIP: None
  # Brokers must be able to reach each other before they can become ready.
  publishNotReadyAddresses: true
  selector:
    {{- include "millrace.selector" . | nindent 4 }}
  {{- include "millrace.servicePorts" (include "millrace.insidePorts" .) | nindent 2 }}
