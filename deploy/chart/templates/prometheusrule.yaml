{{- include "millrace.defaults" . -}}
{{- if .Values.prometheusRule.enabled }}
{{- $release := printf "namespace=%q,service=\"%s-brokers\"" .Release.Namespace (include "millrace.name" .) }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
{{ include "millrace.metadata" (list . "" .Values.prometheusRule.labels) }}
spec:
  groups:
    {{- range (.Files.Get "files/alerts.yml" | fromYaml).groups }}
    - name: {{ .name }}
      rules:
        {{- range .rules }}
        {{- if not (has .alert $.Values.prometheusRule.disabled) }}
        {{- /* Each metric gets the matchers of this release, before its own. millrace_namespace is a label. */}}
        {{- $expr := regexReplaceAll "\\b(up|(millrace|process)_\\w+)\\b" .expr (printf "${1}{%s}" $release) }}
        {{- $expr = $expr | replace (printf "millrace_namespace{%s}" $release) "millrace_namespace" | replace "}{" "," }}
        {{- list (set . "expr" $expr) | toYaml | nindent 8 }}
        {{- end }}
        {{- end }}
    {{- end }}
{{- end }}
