# Generated from values.yaml by ChartFilesTest.
replicas: 3
seeds: 3
image:
  repository: millrace
  tag: ""
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []
heap: ""
resources:
  requests:
    cpu: "1"
    memory: 2Gi
  limits:
    memory: 2Gi
storage:
  size: 100Gi
  className: ""
settings: {}
topics: []
definitions: {}
objectStoreSecret: ""
serviceAccountName: ""
mirrorSecret: ""
security: ""
tls:
  secret: ""
  issuerRef: {}
  secretPrefix: ""
  dnsNames: []
  duration: 2160h
  renewBefore: 840h
  authorities:
    configMap: ""
    key: ca.crt
  clients:
    secret: ""
    issuerRef: {}
    dnsNames: []
admin:
  user: admin
  secret: ""
  key: password
kafka:
  enabled: true
  outside: []
amqp:
  enabled: true
schemaRegistry:
  enabled: false
service:
  type: ClusterIP
  annotations: {}
outside:
  enabled: false
  type: LoadBalancer
  host: ""
  annotations: {}
  brokerAnnotations: {}
  sourceRanges: []
  nodePorts:
    grpc: 0
    kafka: 0
    amqp: 0
    schemaRegistry: 0
    firstBroker: 30001
console:
  service:
    enabled: false
    annotations: {}
  ingress:
    enabled: false
    host: ""
    className: ""
    annotations: {}
    tlsSecret: ""
networkPolicy:
  enabled: true
  clients: []
  scrapers: []
serviceMonitor:
  enabled: false
  interval: 15s
  labels: {}
  token: {}
prometheusRule:
  enabled: false
  labels: {}
  disabled: []
guard:
  enabled: true
  timeoutSeconds: 30
  stopWaitSeconds: 120
  podLabels: {}
  podAnnotations: {}
  resources:
    requests:
      cpu: 50m
      memory: 64Mi
    limits:
      cpu: 200m
      memory: 64Mi
updateStrategy:
  type: RollingUpdate
terminationGracePeriodSeconds: 90
minReadySeconds: 15
rackLabel: topology.kubernetes.io/zone
rackFromNode: false
antiAffinity: required
affinity: {}
topologySpreadConstraints: []
nodeSelector: {}
tolerations: []
priorityClassName: ""
commonLabels: {}
podLabels: {}
podAnnotations: {}
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 7070
  runAsGroup: 7070
  fsGroup: 7070
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: ["ALL"]
probes:
  startup:
    periodSeconds: 5
    failureThreshold: 360
  liveness:
    periodSeconds: 10
    timeoutSeconds: 5
    failureThreshold: 6
  readiness:
    periodSeconds: 5
    timeoutSeconds: 5
extraEnv: []
extraEnvFrom: []
extraVolumeMounts: []
extraVolumes: []
extraInitContainers: []
extraContainers: []
