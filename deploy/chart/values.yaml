# The values of the chart. docs/operate/kubernetes.md has the procedures.

## Cluster

# Number of brokers. Pod 0 is broker 1. Drain a broker before you lower it.
replicas: 3
# Number of brokers that form a new cluster: 1, 3 or 5, and at most `replicas`. Leave it unchanged when you add brokers.
seeds: 3

image:
  # The image that deploy/docker/Dockerfile builds, in a registry that your cluster can pull from.
  repository: millrace
  # Defaults to the chart's appVersion.
  tag: ""
  # A digest, sha256:..., takes precedence over the tag.
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Heap size of each broker, such as 4g. If empty, it follows the memory limit; see docs/operate/sizing.md.
heap: ""
resources:
  requests:
    cpu: "1"
    memory: 2Gi
  limits:
    memory: 2Gi

storage:
  # To change it later, see "Grow the volumes" in the manual.
  size: 100Gi
  # Defaults to the cluster's storage class. Every acknowledgement waits for an fsync, so use fast disks, not a network
  # file system.
  className: ""

# Broker settings from docs/reference/configuration.md, for example {"limits.max-calls-per-connection": "512"}.
settings: {}

# Topics that the brokers create if they are missing: [{name: orders, partitions: 12, config: {retention.millis: 7d}}].
# A change restarts the brokers, and alters or deletes no topic. Omit topics that a restore or a link is to create.
topics: []
# The other sections of a definitions file, such as vhosts, queues and policies; see docs/operate/definitions.md.
definitions: {}

# Name of a Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, for backups to S3. Also set object-store.url in
# `settings`; see docs/operate/backup.md.
objectStoreSecret: ""
# Name of an existing service account, for example for object-store.authentication web-identity or container.
serviceAccountName: ""
# Name of a Secret with a key SOURCE.properties for each source of a link; see docs/operate/mirroring.md. Its keys are
# files in /etc/millrace/mirror, so it can also contain certificates.
mirrorSecret: ""

## Security

# Empty: the cluster requires TLS and authentication.
# "off": clients need neither TLS nor authentication. An unsecured cluster needs this value in every upgrade.
# "brokers" and then "on" secure a running cluster.
security: ""

# The brokers' certificates come from `secret`, `issuerRef` or `secretPrefix`. Every pod can read all their keys.
tls:
  # Name of one Secret with ca.pem, plus 1.pem and 1.key for broker 1, and so on.
  # Create it with: millrace cert create --kubernetes NAME
  secret: ""
  # A private CA of cert-manager: {name: NAME, kind: Issuer}. The chart requests a Certificate for each broker.
  issuerRef: {}
  # Broker 1 uses the Secret PREFIX-1, and so on, each with tls.crt, tls.key and ca.crt. With `issuerRef`, it defaults to
  # the name of the StatefulSet, followed by -tls.
  secretPrefix: ""
  # Additional host names or IP addresses in the brokers' Certificates.
  dnsNames: []
  # Validity of all Certificates. They are renewed before MillraceCertificateExpires would fire.
  duration: 2160h
  renewBefore: 840h
  # A ConfigMap with the CAs of the brokers, such as a bundle of trust-manager. It replaces the CA in the Secrets.
  authorities:
    configMap: ""
    key: ca.crt
  # A second certificate, for example of a public CA. Clients get it if they connect to one of its names.
  clients:
    # Name of a Secret with tls.crt and tls.key.
    secret: ""
    # An issuer of cert-manager. The chart requests a Certificate for the brokers' outside hosts and for `dnsNames`.
    issuerRef: {}
    dnsNames: []

# The first administrator. It is created only while the cluster has no users, so a later change has no effect.
admin:
  user: admin
  # Name and key of a Secret with the password, which needs at least 12 characters.
  secret: ""
  key: password

## Access

# Kafka listener on port 9092; see docs/start/from-kafka.md.
kafka:
  enabled: true
  # Outside address of each broker, in pod order, such as kafka-1.example.org:9093. Route each to port 9093 of its pod
  # yourself, or use it instead of `outside.host`. The broker's certificate must include the host name.
  outside: []

# AMQP listener on port 5672, and the management HTTP API on port 15672; see docs/start/from-rabbitmq.md.
amqp:
  enabled: true

# REST API of the schema registry on port 8081; see docs/develop/schemas.md. An unsecured cluster accepts only the
# Service's names in URLs. For outside clients, list all names in the broker setting schema-registry.allowed-hosts.
schemaRegistry:
  enabled: false

# The Service at which clients inside Kubernetes start.
service:
  type: ClusterIP
  annotations: {}

# Services for clients outside Kubernetes: NAME-outside for gRPC (7070), Kafka (9093), AMQP (5672) and the schema
# registry (8081), and POD-outside for Kafka on each broker. The network policy opens these ports to every source.
outside:
  enabled: false
  # LoadBalancer, NodePort, or ClusterIP behind your own proxy.
  type: LoadBalancer
  # The host that a broker advertises to Kafka clients, such as kafka-{id}.example.org, where {id} is the broker's ID.
  # With NodePort, all brokers can share one host.
  host: ""
  # Annotations of NAME-outside.
  annotations: {}
  # Annotations of each POD-outside. They can contain {id}.
  brokerAnnotations: {}
  # CIDR ranges that the load balancers accept. If empty, they accept all.
  sourceRanges: []
  # Ports of the type NodePort.
  nodePorts:
    # The ports of NAME-outside. With 0, Kubernetes picks one.
    grpc: 0
    kafka: 0
    amqp: 0
    schemaRegistry: 0
    # The port of broker 1. Each further broker has the next one.
    firstBroker: 30001

console:
  # The Service NAME-console, with port 7071. The Ingress enables it too.
  service:
    enabled: false
    annotations: {}
  # A session is valid at one broker, and a secured broker requires HTTPS. The chart configures both for ingress-nginx;
  # other controllers need their own annotations.
  ingress:
    enabled: false
    host: ""
    className: ""
    annotations: {}
    # Name of a Secret with the certificate of `host`. If empty, a secured cluster uses that of the Ingress controller.
    tlsSecret: ""

# Only brokers can reach the inter-broker ports. The network plugin must enforce policies.
networkPolicy:
  enabled: true
  # The only peers (NetworkPolicyPeer) that can reach the client ports and the HTTP port. If the list is empty, these are
  # the pods of the release's namespace. To keep them beside other peers, list an empty podSelector.
  clients: []
  # Additional peers for the HTTP port alone, such as Prometheus and an Ingress controller.
  scrapers: []

## Monitoring with the Prometheus Operator

serviceMonitor:
  enabled: false
  interval: 15s
  labels: {}
  # A secured cluster requires the token of a user with the MONITOR permission on the cluster: {name: SECRET, key: KEY}.
  token: {}

# The alerts of docs/operate/runbook.md, for the brokers of this release. They need the labels of the ServiceMonitor.
prometheusRule:
  enabled: false
  labels: {}
  # Names of alerts to omit.
  disabled: []

## Rollouts

# The guard refuses an upgrade or rollback that would stop a second broker, or remove one that is not drained.
guard:
  enabled: true
  # How long it waits for the brokers before it refuses. `helm test` waits equally long.
  timeoutSeconds: 30
  # How long a deleted pod keeps serving while another broker is not ready. It is added to the grace period.
  stopWaitSeconds: 120
  # These apply to the pods of the guard and of `helm test`.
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
  # With OnDelete, an upgrade restarts no pod. A pod gets the new values when you delete it.
  type: RollingUpdate
# Time for a stopping broker to transfer leadership and finish its requests. Must exceed stop.grace (10 s).
terminationGracePeriodSeconds: 90
# Delay before the next broker restarts, which lets leadership return to the previous one. Some Kubernetes versions ignore
# it with parallel pod management.
minReadySeconds: 15

## Placement

# The label whose value becomes a broker's cluster.rack. It is read from the pod, to which Kubernetes 1.35 and newer copy
# the zone and the region of its node. If empty, brokers have no racks.
rackLabel: topology.kubernetes.io/zone
# Reads the label from the node instead, on any version. The chart creates a ClusterRole that can get nodes. A pod does not
# start on a node without the label.
rackFromNode: false
# required: each broker needs its own node. preferred: brokers can share a node, whose loss can then take a majority.
antiAffinity: required
# If it has a podAntiAffinity, that replaces `antiAffinity`.
affinity: {}
# If empty, pods are spread over zones where possible. A constraint without a labelSelector selects the brokers.
topologySpreadConstraints: []
nodeSelector: {}
tolerations: []
priorityClassName: ""

## Pods

# Labels of all objects, except the volume claims.
commonLabels: {}
podLabels: {}
podAnnotations: {}

# The defaults meet the Pod Security Standard "restricted". On OpenShift, set the three IDs to null.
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

# Fields of the probes. Without a handler, they call /livez and /readyz; see docs/operate/monitoring.md.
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

# Additions to the broker's container. For JSON logs: extraEnv: [{name: MILLRACE_LOG_FORMAT, value: json}].
extraEnv: []
extraEnvFrom: []
extraVolumeMounts: []
# Additions to its pod.
extraVolumes: []
extraInitContainers: []
extraContainers: []
