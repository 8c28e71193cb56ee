# For clients: any ready broker will do to begin with. They then go to the leaders at the addresses of the other service.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "millrace.name" . }}
  labels:
    {{- include "millrace.labels" . | nindent 4 }}
spec:
  selector:
    {{- include "millrace.selector" . | nindent 4 }}
  ports:
    - name: grpc
      port: 7070
      targetPort: grpc
    {{- if .Values.kafka.enabled }}
    - name: kafka
      port: 9092
      targetPort: kafka
    {{- end }}
    {{- if include "millrace.hasAmqp" . }}
    - name: amqp
      port: 5672
      targetPort: amqp
    {{- end }}
---
# An address for each broker.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "millrace.name" . }}-brokers
  labels:
    {{- include "millrace.labels" . | nindent 4 }}
    app.kubernetes.io/component: brokers
spec:
  clusterIP: None
  # Brokers find each other before they are ready, and become ready by that.
  publishNotReadyAddresses: true
  selector:
    {{- include "millrace.selector" . | nindent 4 }}
  ports:
    - name: grpc
      port: 7070
      targetPort: grpc
    - name: http
      port: 7071
      targetPort: http
    - name: cluster
      port: 7072
      targetPort: cluster
    - name: raft
      port: 7073
      targetPort: raft
    - name: payload
      port: 7074
      targetPort: payload
    {{- if .Values.kafka.enabled }}
    - name: kafka
      port: 9092
      targetPort: kafka
    {{- end }}
    {{- if include "millrace.hasAmqp" . }}
    - name: amqp
      port: 5672
      targetPort: amqp
    {{- end }}
