# Brokers. A new cluster begins with 1, 3 or 5 of them; more may be added later (docs/operate/deploy.md).
replicas: 3
# With how many it began. It stays as it is when there are more brokers.
seeds: 3

image:
  # Built by deploy/docker/Dockerfile, and pushed to where the cluster finds it.
  repository: millrace
  # Empty: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Heap of a broker. Its memory is the heap and some more: docs/operate/sizing.md.
heap: 1g
resources:
  requests:
    cpu: "1"
    memory: 2Gi
  limits:
    memory: 2Gi

# Any setting of docs/reference/configuration.md, by its key: {"limits.max-calls-per-connection": "512"}
settings: {}

# Certificates of the brokers. Without them a new release is refused, and says how to create them. Every pod can read all keys of the Secret.
tls:
  # A Secret with ca.pem, and 1.pem and 1.key for broker 1 (pod 0), and so on: millrace cert create --kubernetes NAME.
  secret: ""
# "off": clients need neither TLS nor a login. Empty: a new cluster requires both, and an existing one stays as it is.
# "brokers", then "on": the steps that secure a running cluster (docs/operate/deploy.md).
security: ""

# For clients of Apache Kafka, at port 9092: docs/start/from-kafka.md.
kafka:
  enabled: true
  # For such clients outside of the Kubernetes cluster: the address of each broker, in the order of the pods, such as kafka-1.example.org:9093. Each must
  # lead to port 9093 of its pod, through a Service or load balancer of your own, and its name must be in the broker's certificate.
  outside: []

# For clients of RabbitMQ, at port 5672: docs/start/from-rabbitmq.md. Any broker serves every queue.
amqp:
  enabled: true

storage:
  size: 100Gi
  # Empty: the cluster's default. Each acknowledgement waits for the disk: take a fast one, and no network file system.
  className: ""

# So long a broker may take to hand over what it leads and to end its calls. Above stop.grace (10 s).
terminationGracePeriodSeconds: 90
# Leaders come back to a broker that was restarted; only then the next one is.
minReadySeconds: 15

# For the Prometheus operator.
serviceMonitor:
  enabled: false
  interval: 15s
  labels: {}
  # A secured cluster requires the token of a user with the right MONITOR on the cluster: {name: SECRET, key: KEY}.
  token: {}

# The ports between brokers are closed to all but brokers. Those for clients are closed to all but these peers (NetworkPolicyPeer; empty: the pods of
# the release's namespace).
networkPolicy:
  enabled: true
  clients: []

nodeSelector: {}
tolerations: []
podAnnotations: {}
