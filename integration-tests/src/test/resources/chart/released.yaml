# The values of the released charts.
replicas: 5
image:
  tag: "0.2.0"
imagePullSecrets: [{name: registry}]
settings:
  limits.max-calls-per-connection: "512"
  stop.grace: 20s
objectStoreSecret: millrace-s3
mirrorSecret: millrace-sources
serviceAccountName: millrace
kafka:
  enabled: true
  outside: ["k1.example.org:9093", "k2.example.org:9093", "k3.example.org:9093", "k4.example.org:9093", "k5.example.org:9093"]
tls:
  secret: millrace-tls
storage:
  className: fast
serviceMonitor:
  enabled: true
  labels: {release: prometheus}
  token: {name: prometheus, key: token}
networkPolicy:
  clients:
    - namespaceSelector: {matchLabels: {team: orders}}
nodeSelector: {disk: nvme}
tolerations: [{key: storage, operator: Exists, effect: NoSchedule}]
podAnnotations: {note: a broker}
heap: 1536m
