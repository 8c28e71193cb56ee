{{- include "millrace.defaults" . -}}
{{- if .Values.rackFromNode }}
{{- $role := printf "millrace:%s:%s" .Release.Namespace .Release.Name }}
# An init container reads the label of its node.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $role }}
  labels:
    {{- include "millrace.labels" (list . dict) | nindent 4 }}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $role }}
  labels:
    {{- include "millrace.labels" (list . dict) | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $role }}
subjects:
  - kind: ServiceAccount
    name: {{ include "millrace.serviceAccount" . | quote }}
    namespace: {{ quote .Release.Namespace }}
{{- if not .Values.serviceAccountName }}
---
apiVersion: v1
kind: ServiceAccount
{{ include "millrace.metadata" (list . "") }}
{{- end }}
{{- end }}
