{{- include "millrace.defaults" . -}}
{{- $scheme := include "millrace.hasTls" . | empty | ternary "http" "https" }}
{{- if or .Values.console.service.enabled .Values.console.ingress.enabled }}
apiVersion: v1
kind: Service
{{ include "millrace.metadata" (list . "-console" dict .Values.console.service.annotations) }}
spec:
  # A session is valid only at the broker that created it.
  sessionAffinity: ClientIP
  selector:
    {{- include "millrace.selector" . | nindent 4 }}
  ports:
    - name: {{ $scheme }}
      appProtocol: {{ $scheme }}
      port: 7071
      targetPort: http
{{- end }}
{{- with .Values.console.ingress }}
{{- if .enabled }}
{{- $nginx := dict "nginx.ingress.kubernetes.io/backend-protocol" (upper $scheme) "nginx.ingress.kubernetes.io/affinity" "cookie" }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
{{ include "millrace.metadata" (list $ "-console" dict (mergeOverwrite $nginx .annotations)) }}
spec:
  {{- with .className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- /* Without this section, browsers would send passwords to the controller in plaintext. */}}
  {{- if or .tlsSecret (include "millrace.hasTls" $) }}
  tls:
    - hosts: [{{ quote .host }}]
      {{- with .tlsSecret }}
      secretName: {{ quote . }}
      {{- end }}
  {{- end }}
  rules:
    - host: {{ quote .host }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: {{ include "millrace.name" $ }}-console
                port:
                  number: 7071
{{- end }}
{{- end }}
