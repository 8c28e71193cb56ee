{{- /* Values that are accepted, but probably a mistake. Each warning is one line. */ -}}

{{- define "millrace.warnings" -}}
{{- $v := .Values }}{{ $isSecured := include "millrace.isSecured" . }}
{{- /* A parent chart passes global, and often enabled. */}}
{{- include "millrace.unknown" (list (omit $v "global" "enabled") (.Files.Get "files/defaults.yaml" | fromYaml) "") }}
{{ include "millrace.tightHeap" . }}
{{- if kindIs "float64" $v.image.tag }}
image.tag is a number, and is read as {{ toJson $v.image.tag }}. Quote it to keep all its zeros.
{{- end }}
{{- range $key, $_ := pick $v.settings "cluster.broker-id" "data-directory" "listen.port" "http.port" "cluster.port" "kafka.port" "amqp.port" }}
The setting {{ $key }} overrides that of the chart, on which its pods and Services depend.
{{- end }}
{{- $grace := get $v.settings "stop.grace" | default "10s" | toString }}
{{- if le (int64 $v.terminationGracePeriodSeconds) (include "millrace.seconds" $grace | int64) }}
terminationGracePeriodSeconds does not exceed stop.grace ({{ $grace }}), so a broker can be killed while it stops.
{{- end }}
{{- with include "millrace.installedSecurity" . }}
{{- if has (print . ">" (include "millrace.security" $)) (list "none>brokers" "none>on" "off>on" "on>off" "auto>off") }}
A broker may not start with this change of security. See "Secure a running cluster" in docs/operate/security.md.
{{- end }}
{{- end }}
{{- if and $isSecured $v.serviceMonitor.enabled (not $v.serviceMonitor.token) }}
Prometheus cannot scrape a secured cluster without serviceMonitor.token.
{{- end }}
{{- if and $v.prometheusRule.enabled (not $v.serviceMonitor.enabled) }}
The alerts select the labels of the ServiceMonitor, which is disabled.
{{- end }}
{{- with $v.networkPolicy }}
{{- if and .enabled (not .scrapers) (not .clients) (or $v.serviceMonitor.enabled $v.console.ingress.enabled) }}
The network policy blocks Prometheus and Ingress controllers in other namespaces. List them in networkPolicy.scrapers.
{{- end }}
{{- if and .enabled (not .clients) (ne $v.service.type "ClusterIP") }}
The network policy blocks outside clients of the Service. List them in networkPolicy.clients, or use outside.enabled.
{{- end }}
{{- end }}
{{- if and (not $isSecured) (or $v.outside.enabled $v.kafka.outside $v.console.ingress.enabled (ne $v.service.type "ClusterIP")) }}
The cluster is reachable from outside Kubernetes without authentication.
{{- end }}
{{- if and (gt (int $v.replicas) 3) $v.rackLabel (not $v.rackFromNode) (semverCompare "<1.35.0-0" .Capabilities.KubeVersion.Version) }}
This Kubernetes version does not copy zones to pods, so two replicas of a shard can share a zone. Set rackFromNode=true.
{{- end }}
{{- if not $v.guard.enabled }}
The guard is disabled, so an upgrade can stop a majority of the brokers.
{{- end }}
{{- if eq $v.updateStrategy.type "OnDelete" }}
updateStrategy.type is OnDelete, so each pod keeps its previous values until you delete it.
{{- end }}
{{- end }}

{{- /* The keys without a default, for a list of values, their defaults and their path. An empty default allows any key. */ -}}
{{- define "millrace.unknown" -}}
{{- $defaults := index . 1 }}{{ $prefix := index . 2 }}
{{- range $key, $value := index . 0 }}
{{- $path := print $prefix $key }}{{ $default := get $defaults $key }}
{{- if not (hasKey $defaults $key) }}
The value {{ $path }} is unknown, and has no effect. `helm show values` lists the values of the chart.
{{- else if and $default (kindIs "map" $default) (not (has $path (include "millrace.verbatim" . | splitList " "))) }}
{{- include "millrace.unknown" (list $value $default (print $path ".")) }}
{{- end }}
{{- end }}
{{- end }}

{{- /* The JVM itself needs 160 MiB and a sixteenth of the heap; see docs/operate/sizing.md. */ -}}
{{- define "millrace.tightHeap" -}}
{{- $heap := include "millrace.heapBytes" . | int64 }}{{ $limit := include "millrace.limitBytes" . | int64 }}
{{- $mebibyte := 0x100000 }}{{ $needed := add $heap (div $heap 16) (mul 160 $mebibyte) }}
{{- if and $heap $limit (gt $needed $limit) -}}
A heap of {{ include "millrace.text" .Values.heap }} needs at least {{ divf $needed $mebibyte | ceil }}Mi with the JVM's own memory, but resources.limits.memory is {{ div $limit $mebibyte }}Mi. Raise the limit, or leave heap empty so that it follows the limit.
{{- end }}
{{- end }}
