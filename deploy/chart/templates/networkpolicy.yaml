{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "millrace.name" . }}
  labels:
    {{- include "millrace.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "millrace.selector" . | nindent 6 }}
  policyTypes: ["Ingress"]
  ingress:
    # Inter-broker traffic.
    - from:
        - podSelector:
            matchLabels:
              {{- include "millrace.selector" . | nindent 14 }}
    # Clients and metrics scrapers.
    - from:
        {{- if .Values.networkPolicy.clients }}
        {{- toYaml .Values.networkPolicy.clients | nindent 8 }}
        {{- else }}
        - podSelector: {}
        {{- end }}
      ports:
        - port: grpc
        - port: http
        {{- if .Values.kafka.enabled }}
        - port: kafka
        {{- end }}
        {{- if include "millrace.hasAmqp" . }}
        - port: amqp
        - port: management
        {{- end }}
    {{- if and .Values.kafka.enabled .Values.kafka.outside }}
    # Kafka clients outside the Kubernetes cluster.
    - ports:
        - port: kafka-outside
    {{- end }}
{{- end }}
