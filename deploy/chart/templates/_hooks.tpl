{{- /* The pods that run files/guard.sh. */ -}}

{{- /* The name differs from that of the brokers, so that neither the Services nor the disruption budget select these pods. */ -}}
{{- define "millrace.hookSelector" -}}
app.kubernetes.io/name: millrace-hook
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- /* The labels, for a list of the context and the component. */ -}}
{{- define "millrace.hookLabels" -}}
{{- $ := first . }}
{{- $own := set (include "millrace.hookSelector" $ | fromYaml) "app.kubernetes.io/component" (last .) }}
{{- mergeOverwrite (include "millrace.labels" (list $ $.Values.guard.podLabels) | fromYaml) $own | toYaml }}
{{- end }}

{{- /* The name, for a list of the context, the component and the pod. `kubectl apply` cannot change a pod, so it has a checksum. */ -}}
{{- define "millrace.hookName" -}}
{{ include "millrace.name" (first .) | trunc 48 }}-{{ index . 1 }}-{{ last . | sha256sum | trunc 8 }}
{{- end }}

{{- /* The pod's spec, for a list of the context and the check. The script is inline, because a hook precedes the ConfigMap. */ -}}
{{- define "millrace.hookSpec" -}}
{{- $ := first . -}}
restartPolicy: Never
terminationGracePeriodSeconds: 1
{{ include "millrace.podFields" $ }}
{{- with $.Values.serviceAccountName }}
serviceAccountName: {{ quote . }}
{{- end }}
{{- with $.Values.affinity.nodeAffinity }}
affinity:
  nodeAffinity:
    {{- toYaml . | nindent 4 }}
{{- end }}
containers:
  - name: check
    {{- include "millrace.containerFields" $ | nindent 4 }}
    command:
      {{- list "bash" "-c" ($.Files.Get "files/guard.sh") "guard.sh" (last .) | toYaml | nindent 6 }}
    env:
      - {name: STATEFUL_SET, value: {{ include "millrace.name" $ }}}
      - {name: BROKER_DOMAIN, value: {{ include "millrace.domain" $ }}}
      - {name: REPLICAS, value: {{ quote $.Values.replicas }}}
      - {name: WAIT_SECONDS, value: {{ int $.Values.guard.timeoutSeconds | quote }}}
      {{- if eq (last .) "upgrade" }}
      - {name: KNOWN_PODS, value: {{ include "millrace.installed" $ | fromJson | dig "spec" "replicas" $.Values.seeds | quote }}}
      - {name: UPDATE_STRATEGY, value: {{ $.Values.updateStrategy.type }}}
      {{- end }}
    resources:
      {{- toYaml ($.Values.guard.resources | default dict) | nindent 6 }}
{{- end }}
