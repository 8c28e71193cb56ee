{{- /* Completes and converts values. */ -}}

{{- /*
Adds the missing defaults to .Values; every template begins with it. With --reuse-values, Helm supplies the defaults of the
installed chart instead. Templates cannot read values.yaml, so files/defaults.yaml is generated from it.
*/ -}}
{{- define "millrace.defaults" -}}
{{- /* For these, a missing value means none, or off. */ -}}
{{- $keep := list "resources" "kafka.enabled" "amqp.enabled" "networkPolicy.enabled" }}
{{- /* If Helm has supplied this chart's defaults, then the user has deleted the missing fields with null. */ -}}
{{- if and .Values.guard .Values.probes .Values.console }}
{{- $keep = concat $keep (include "millrace.verbatim" . | splitList " ") }}
{{- end }}
{{- include "millrace.fill" (list .Values (.Files.Get "files/defaults.yaml" | fromYaml) "" $keep) }}
{{- end }}

{{- /* The values that have defaults, but whose fields Kubernetes defines. */ -}}
{{- define "millrace.verbatim" -}}
resources guard.resources podSecurityContext securityContext probes.startup probes.liveness probes.readiness
{{- end }}

{{- define "millrace.fill" -}}
{{- $values := index . 0 }}{{ $prefix := index . 2 }}{{ $keep := index . 3 }}
{{- range $key, $default := index . 1 }}
  {{- if has (print $prefix $key) $keep }}
  {{- else if kindIs "map" $default }}
    {{- $_ := set $values $key (index $values $key | default dict) }}
    {{- include "millrace.fill" (list (index $values $key) $default (print $prefix $key ".") $keep) }}
  {{- else if or (kindIs "invalid" (index $values $key)) (and (kindIs "slice" $default) (not (index $values $key))) }}
    {{- $_ := set $values $key $default }}
  {{- end }}
{{- end }}
{{- end }}

{{- /* A value as text. Helm reads each number as a float, and would print a million as 1e+06. */ -}}
{{- define "millrace.text" -}}
{{- if kindIs "string" . }}{{ . }}{{ else }}{{ toJson . }}{{ end }}
{{- end }}

{{- /* A map as YAML whose values are all strings, as labels and annotations require. */ -}}
{{- define "millrace.strings" -}}
{{- $strings := dict }}
{{- range $key, $value := . }}
  {{- if not (kindIs "invalid" $value) }}{{ $_ := set $strings $key (include "millrace.text" $value) }}{{ end }}
{{- end }}
{{- toYaml $strings }}
{{- end }}

{{- /* The bytes of a Kubernetes quantity, such as 1.5Gi or 2e9. */ -}}
{{- define "millrace.bytes" -}}
{{- $text := include "millrace.text" . }}{{ $unit := regexFind "[A-Za-z]*$" $text }}
{{- $units := dict "" 1 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 }}
{{- mulf (trimSuffix $unit $text) (get $units $unit) | int64 }}
{{- end }}

{{- /* The bytes of the heap, whose units are always binary; 0 if it is not set. */ -}}
{{- define "millrace.heapBytes" -}}
{{- $size := include "millrace.text" .Values.heap | upper | trimSuffix "B" | trimSuffix "I" }}
{{- include "millrace.bytes" (regexReplaceAll "([KMG])$" $size "${1}i") }}
{{- end }}

{{- /* The bytes of the memory limit; 0 if there is none. */ -}}
{{- define "millrace.limitBytes" -}}
{{- include "millrace.bytes" (((.Values.resources).limits).memory | default 0) }}
{{- end }}

{{- /* The seconds of a duration, such as 1h30m. */ -}}
{{- define "millrace.seconds" -}}
{{ toDate "2006 MST" "1970 UTC" | dateModify . | unixEpoch }}
{{- end }}

{{- /* YAML reads off and on without quotes as false and true. */ -}}
{{- define "millrace.security" -}}
{{- $text := toString .Values.security | lower }}
{{- if eq $text "false" }}off{{ else if eq $text "true" }}on{{ else }}{{ $text }}{{ end }}
{{- end }}

{{- /* The definitions file, or nothing. */ -}}
{{- define "millrace.definitions" -}}
{{- $file := deepCopy .Values.definitions }}
{{- with .Values.topics }}{{ $_ := set $file "topics" (concat . ($file.topics | default list)) }}{{ end }}
{{- with $file }}{{ toPrettyJson . }}{{ end }}
{{- end }}
