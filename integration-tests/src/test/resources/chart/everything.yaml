# The values that enable something, apart from those of released.yaml.
image: {digest: "sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"}
topics: [{name: orders, partitions: 6, config: {retention.millis: 604800000}}]
definitions: {queues: [{name: invoices}]}
tls:
  issuerRef: {name: private, kind: Issuer}
  dnsNames: [192.0.2.1]
  authorities: {configMap: bundle}
  clients: {issuerRef: {name: public, kind: ClusterIssuer}, dnsNames: [millrace.example.org]}
admin: {user: ann, secret: first}
schemaRegistry: {enabled: true}
service: {type: LoadBalancer, annotations: {internal: true}}
outside:
  enabled: true
  host: "kafka-{id}.example.org"
  annotations: {host: millrace.example.org}
  brokerAnnotations: {host: "kafka-{id}.example.org"}
  sourceRanges: [192.0.2.0/24]
console:
  service: {annotations: {sticky: true}}
  ingress: {enabled: true, host: console.example.org, className: nginx, tlsSecret: console, annotations: {limit: 10}}
networkPolicy: {scrapers: [{namespaceSelector: {matchLabels: {team: monitoring}}}]}
serviceMonitor: {enabled: true, token: {name: prometheus, key: token}}
prometheusRule: {enabled: true, labels: {release: prometheus}, disabled: [MillraceShardQuarantined]}
guard: {podLabels: {mesh: false}, podAnnotations: {mesh: false}}
rackFromNode: true
antiAffinity: required
affinity:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms: [{matchExpressions: [{key: disk, operator: Exists}]}]
topologySpreadConstraints: [{maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: DoNotSchedule}]
priorityClassName: system-cluster-critical
commonLabels: {cost-center: 12345678}
podLabels: {app.kubernetes.io/name: ignored, tier: data}
podSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}
probes: {readiness: {periodSeconds: 2}, liveness: {tcpSocket: {port: http}}}
extraEnv: [{name: MILLRACE_LOG_FORMAT, value: json}, {name: MILLRACE_LIMITS_GROUPS, value: 1000000}]
extraEnvFrom: [{configMapRef: {name: more}}]
extraVolumes: [{name: backups, persistentVolumeClaim: {claimName: backups}}]
extraVolumeMounts: [{name: backups, mountPath: /backups}]
extraInitContainers:
  - {name: before, image: tools, securityContext: &restricted {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}}
extraContainers:
  - {name: beside, image: tools, securityContext: *restricted}
