{{- include "millrace.defaults" . -}}
{{- $spec := include "millrace.hookSpec" (list . "test") -}}
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "millrace.hookName" (list . "test" $spec) }}
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "millrace.hookLabels" (list . "test") | nindent 4 }}
  annotations:
    {{- include "millrace.strings" (merge (dict "helm.sh/hook" "test") .Values.guard.podAnnotations) | nindent 4 }}
spec:
  {{- $spec | nindent 2 }}
