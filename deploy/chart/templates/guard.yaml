{{- include "millrace.defaults" . -}}
{{- define "millrace.guardPod" -}}
metadata:
  labels:
    {{- include "millrace.hookLabels" (list . "guard") | nindent 4 }}
  annotations:
    {{- include "millrace.strings" .Values.guard.podAnnotations | nindent 4 }}
spec:
  {{- include "millrace.hookSpec" (list . "upgrade") | nindent 2 }}
{{- end }}

{{- if .Values.guard.enabled }}
{{- $pod := include "millrace.guardPod" . }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "millrace.hookName" (list . "guard" $pod) }}
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "millrace.hookLabels" (list . "guard") | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  # This includes the time to pull the image.
  activeDeadlineSeconds: {{ add .Values.guard.timeoutSeconds 600 }}
  ttlSecondsAfterFinished: 3600
  template:
    {{- $pod | nindent 4 }}
{{- if .Values.networkPolicy.enabled }}
---
# The installed policy may not admit the guard. This one has all rules, because it would otherwise cut off the brokers of
# a release that has no policy yet.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "millrace.metadata" (list . "-guard") }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
{{ include "millrace.policy" . }}
{{- end }}
{{- end }}
