# Bootstrap service. Clients start at any ready broker, then connect to the leaders through the headless service.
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
    - name: management
      port: 15672
      targetPort: management
    {{- end }}
---
# Headless service with one DNS name per broker.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "millrace.name" . }}-brokers
  labels:
    {{- include "millrace.labels" . | nindent 4 }}
    app.kubernetes.io/component: brokers
spec:
  clusterIP: None
  # Brokers must be able to reach each other before they can become ready.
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
    - name: management
      port: 15672
      targetPort: management
    {{- end }}
