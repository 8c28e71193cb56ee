{{- include "millrace.defaults" . -}}
{{- define "millrace.policy" -}}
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
    # Clients.
    - from:
        {{- .Values.networkPolicy.clients | default (list (dict "podSelector" dict)) | toYaml | nindent 8 }}
      ports:
        - port: http
        {{- range $name, $_ := include "millrace.clientPorts" . | fromYaml }}
        - port: {{ $name }}
        {{- end }}
    # The guard and `helm test`.
    - from:
        - podSelector:
            matchLabels:
              {{- include "millrace.hookSelector" . | nindent 14 }}
      ports:
        - port: http
        - port: grpc
    {{- with .Values.networkPolicy.scrapers }}
    # Scrapers.
    - from:
        {{- toYaml . | nindent 8 }}
      ports:
        - port: http
    {{- end }}
    {{- with include "millrace.outsidePorts" . | fromYaml }}
    # Clients outside Kubernetes.
    - ports:
        {{- range $name, $_ := . }}
        - port: {{ $name }}
        {{- end }}
    {{- end }}
{{- end }}

{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "millrace.metadata" (list . "") }}
{{ include "millrace.policy" . }}
{{- end }}
