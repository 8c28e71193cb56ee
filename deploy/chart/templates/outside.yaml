{{- include "millrace.defaults" . -}}
{{- define "millrace.outsideType" -}}
type: {{ .type }}
{{- if .sourceRanges }}
loadBalancerSourceRanges: {{ toJson .sourceRanges }}
{{- end }}
{{- end }}

{{- $outside := .Values.outside }}
{{- if $outside.enabled }}
# Clients outside Kubernetes start here.
apiVersion: v1
kind: Service
{{ include "millrace.metadata" (list . "-outside" dict $outside.annotations) }}
spec:
  {{- include "millrace.outsideType" $outside | nindent 2 }}
  selector:
    {{- include "millrace.selector" . | nindent 4 }}
  ports:
    {{- range $target, $port := include "millrace.outsidePorts" . | fromYaml }}
    {{- $name := trimSuffix "-outside" $target }}
    - name: {{ $name }}
      port: {{ $port }}
      targetPort: {{ $target }}
      {{- $nodePort := get $outside.nodePorts (replace "schema-registry" "schemaRegistry" $name) }}
      {{- if and (eq $outside.type "NodePort") $nodePort }}
      nodePort: {{ $nodePort }}
      {{- end }}
    {{- end }}
{{- if .Values.kafka.enabled }}
{{- range $ordinal := until (int .Values.replicas) }}
{{- $annotations := toJson $outside.brokerAnnotations | replace "{id}" (add1 $ordinal | toString) | fromJson }}
---
apiVersion: v1
kind: Service
{{ include "millrace.metadata" (list $ (printf "-%d-outside" $ordinal) dict $annotations) }}
spec:
  {{- include "millrace.outsideType" $outside | nindent 2 }}
  # A broker that is not ready can still lead partitions.
  publishNotReadyAddresses: true
  selector:
    {{- include "millrace.selector" $ | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ include "millrace.name" $ }}-{{ $ordinal }}
  ports:
    - name: kafka
      port: 9093
      targetPort: kafka-outside
      {{- if eq $outside.type "NodePort" }}
      nodePort: {{ add $outside.nodePorts.firstBroker $ordinal }}
      {{- end }}
{{- end }}
{{- end }}
{{- end }}
