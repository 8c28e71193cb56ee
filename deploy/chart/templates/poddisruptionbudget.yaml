{{- include "millrace.defaults" . -}}
# Node drains evict one broker at a time, so a majority stays available.
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "millrace.metadata" (list . "") }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "millrace.selector" . | nindent 6 }}
