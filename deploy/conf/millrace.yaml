# Settings of a Millrace broker. Those behind a # have their default: take it away to change one.
# docs/reference/configuration.md says their forms and ranges, docs/operate/operations.md how to run a cluster.
# Rendered from io.millrace.broker.config.Settings; a test compares.

# Where everything is stored. Required; one broker per directory.
data-directory: /var/lib/millrace

# Address that the gRPC and HTTP ports listen on. A new broker on another address than loopback is secured:
# see security.
#listen.host: 127.0.0.1

# gRPC port; 0 takes a free one.
#listen.port: 7070

# Host name that clients connect to. Empty: listen.host, or the name of this machine if the broker listens on
# all addresses (0.0.0.0).
#listen.advertised-host:

# Port that clients connect to. 0: the gRPC port.
#listen.advertised-port: 0

# HTTP port of the console, /metrics, /livez and /readyz. 0: any free port.
#http.port: 7071

# Host names under which the console of a broker without logins answers other machines and proxies, separated
# by commas; * for any name. Everyone who reaches the HTTP port then has full access. Empty: only this
# machine.
#http.console-hosts:

# Id of the broker's cluster (a UUID). Empty: the id in the data directory, or a new one for a new directory.
#cluster.id:

# Id of this broker. An id is never reused in a cluster.
#cluster.broker-id: 1

# Rack or availability zone of this broker.
#cluster.rack:

# Addresses of brokers of the cluster, as host:port of their cluster.port, separated by commas. A new cluster
# starts with 1, 3 or 5 brokers that all have the same list, which includes themselves. A broker that joins
# later lists some running brokers. Empty: the broker is standalone.
#cluster.seeds:

# Address that the three cluster ports listen on. Empty: listen.host. Other brokers of a secured cluster must
# show certificates; else use a closed network.
#cluster.host:

# Host name that other brokers connect to. Empty: cluster.host, or the name of this machine if the broker
# listens on all addresses (0.0.0.0).
#cluster.advertised-host:

# Port for other brokers: joining and metadata. The three cluster ports are open only if cluster.seeds is set.
#cluster.port: 7072

# Port for Raft between brokers. It is part of the replicated configuration: do not change it later.
#cluster.raft-port: 7073

# Port for record data between brokers.
#cluster.payload-port: 7074

# Number of entries that a shard's log keeps for replicas that are behind or new. Each needs some hundred
# bytes of memory; the number is reduced if all shards together would need more than an eighth of the heap. A
# replica that needs earlier entries copies the shard from its leader.
#cluster.retained-entries: 200000

# Maximum size of the record data that these entries keep on the disk, for each shard.
#cluster.retained-bytes: 2GiB

# Maximum rate in bytes per second at which this broker copies shards from other brokers, for all copies
# together. Data that is already present counts too.
#cluster.copy-rate: 64MiB

# Number of data shards of a new broker; in a new cluster, for each seed. A shard is one Raft group with many
# partitions. auto: a quarter of the processors, at least 1 and at most 2. The value has no effect on an
# existing data directory.
#storage.shards: auto

# Maximum size of a segment file.
#storage.segment-bytes: 256MiB

# Free disk space below which appends are refused (STORAGE_FULL).
#storage.disk-reserve: 1GiB

# Maximum rate in bytes per second, for all shards together, at which live data is copied out of mostly dead
# or scattered segment files, so that these can be deleted.
#storage.rewrite-rate: 32MiB

# Rate in bytes per second, for all shards together, at which the broker reads all its data to find damage
# while other replicas can still repair it. 0: never.
#storage.scrub-rate: 8MiB

# Time between the starts of two such passes. If a pass takes longer, the next one starts at once.
#storage.scrub-interval: 1d

# Maximum size of a batch or message, and upper limit of the topic setting max.batch.bytes.
#limits.max-batch-bytes: 16MiB

# Maximum size of the record data in a fetch response, even if the client requests more. A larger first batch
# is still sent.
#limits.max-response-bytes: 4MiB

# Maximum size of all requests and responses that the broker holds at a time. Beyond it, flow control makes
# clients wait. The limits for incomplete requests, parsed requests, queues and members of groups follow from
# it. auto: a fifth of the heap, at most a third of the heap above 160MiB, and at least 16MiB.
#limits.bytes-in-flight: auto

# Maximum number of open calls (streams) on one connection.
#limits.max-calls-per-connection: 256

# Maximum number of partitions of a topic.
#limits.max-partitions-per-topic: 10000

# Maximum number of connections at each port for clients: gRPC, HTTP, Kafka and AMQP. Further ones are closed
# at once. The limit of open files can allow fewer; the start log names that number.
#limits.connections: 10000

# Maximum number of connections from one address at each of these ports. 0: no separate limit, because all
# clients behind a load balancer, NAT or sidecar share one address. If clients connect directly, 1000 is a
# good value.
#limits.connections-per-address: 0

# Maximum number of connections to a secured broker whose clients have not logged in yet, at all ports for
# clients together. A further one closes the oldest. Each is closed after 10 seconds.
#limits.connections-without-login: 1000

# Maximum number of partitions of all topics in the cluster. Topics that would exceed it are not created. Use
# the same value on all brokers.
#limits.partitions: 500000

# Maximum number of groups in the cluster, divided equally among the data shards. Further groups are not
# created. Use the same value on all brokers. A name counts once for each 249 characters. At the limit, groups
# of Kafka clients without members and offsets are deleted.
#limits.groups: 100000

# Time without a write after which a partition deletes the state of an idempotent producer. Later batches of
# this producer fail with SESSION_EXPIRED until it opens a new session, and copies of its earlier batches are
# no longer recognised.
#limits.producer-expiry: 7d

# Time for which a slow client may hold memory that other clients wait for. Then it loses its connection or
# stream. A client that stops within a request has a tenth of this time.
#limits.stall-time: 30s

# Default number of partitions of a new topic. auto: 4, and 1 for topics that Kafka's clients create.
#defaults.partitions: auto

# Default placement of a new topic: ranges, or modulo, which assigns keys to partitions as Kafka's Java
# producer does. Topics that Kafka's clients create always have modulo.
#defaults.placement: ranges

# Timeout of requests for which the client sets no deadline.
#defaults.request-timeout: 30s

# Default of the topic setting retention.millis: the time from a record's append until it expires. 0s: never.
# Use the same value on all brokers.
#defaults.retention-time: 0s

# Default of the topic setting retention.bytes: the maximum size of a partition. Older records are deleted. 0:
# no limit. Use the same value on all brokers.
#defaults.retention-bytes: 0

# Port for clients that use Apache Kafka's protocol. 0: any free port. -1: none. auto: 9092 on loopback, or
# none if that is in use, if listen.port is 0, on a secured broker, in a cluster, and until an upgrade from
# formats 2 is finalised. Set it on all brokers of a cluster or on none.
#kafka.port: auto

# Address that the Kafka port listens on, unless kafka.port is auto. Empty: listen.host.
#kafka.host:

# Host name that Kafka clients connect to. Empty: the value of listen.advertised-host.
#kafka.advertised-host:

# Port that Kafka clients connect to. 0: the Kafka port.
#kafka.advertised-port: 0

# Second port for Kafka clients, in networks that reach the brokers at other addresses. 0: any free port. -1:
# none. Needs kafka.port. Set it on all brokers of a cluster or on none.
#kafka.outside-port: -1

# Host name that Kafka clients of kafka.outside-port connect to. Empty: that of kafka.port.
#kafka.outside-advertised-host:

# Port that Kafka clients of kafka.outside-port connect to. 0: kafka.outside-port.
#kafka.outside-advertised-port: 0

# Whether a topic is created when a Kafka client requests one that does not exist and permits its creation:
# true or false.
#kafka.auto-create-topics: true

# Time without requests after which a Kafka connection is closed.
#kafka.idle-time: 10m

# Maximum size of a Produce request, which may hold a batch for each partition. A larger one closes its
# connection. One batch of limits.max-batch-bytes always fits. auto: 100MiB, at most a third of the heap above
# 160MiB.
#kafka.max-request-bytes: auto

# Threads that serve the connections of Kafka clients. auto: a quarter of the processors, at least 1.
#kafka.threads: auto

# Maximum number of members of a group of Kafka clients.
#kafka.group-max-members: 1000

# Time that an empty group of Kafka clients waits for further members before its first assignment.
#kafka.group-initial-delay: 200ms

# Port for clients of RabbitMQ (AMQP 0-9-1). 0: any free port. -1: none. auto: 5672 on loopback, or none if
# that is in use, if listen.port is 0, and on a secured broker.
#amqp.port: auto

# Address that the AMQP port listens on, unless amqp.port is auto. Empty: listen.host on a secured broker,
# otherwise loopback.
#amqp.host:

# Product name that the broker reports to AMQP clients. Some clients use RabbitMQ's extensions only with its
# name: with another name, Celery's tasks with a countdown block their workers.
#amqp.product: RabbitMQ

# Heartbeat interval that the broker proposes to AMQP clients, rounded up to seconds. The client's answer
# applies. 0s: none.
#amqp.heartbeat: 60s

# Number of acks of an AMQP consumer that may be in progress without delaying its next message. A crash of its
# broker repeats at most its prefetch plus this number of messages. A larger window speeds up consumers with a
# small prefetch.
#amqp.ack-window: 1

# Time from its publish for which a finished message stays in a new AMQP queue, for a rewind. Unfinished
# messages always stay.
#amqp.keep-done-time: 1d

# Size of a new AMQP queue beyond which its oldest finished messages are deleted.
#amqp.keep-done-bytes: 64MiB

# auto: a new broker that other machines reach is secured; an existing one stays as it is, and a new member of
# a cluster does as the cluster. on: the broker is secured. off: it is not, and every client that reaches it
# can do everything. brokers: prepares on for a running cluster; other brokers need certificates, and clients
# may log in, but need not. A secured broker accepts only TLS, every client logs in, and the cluster ports
# accept only certificates of brokers. /livez and /readyz are answered to every client.
#security: auto

# Certificate of this broker, followed by those that connect it to its authority, in PEM. A relative path is
# searched in the folder of the configuration file, then in the data directory. If the file exists, all ports
# accept TLS. The broker uses a changed file within 10 seconds.
#tls.certificate: tls/broker.pem

# Private key of the certificate, in PEM and not encrypted. Other users of the machine must not be able to
# read it.
#tls.key: tls/broker.key

# Certificates of the authorities that issue the certificates of brokers, in PEM. With several, an authority
# is replaced without an interruption.
#tls.authorities: tls/ca.pem

# File with the authorities that issue certificates of users, in PEM. The common name of a certificate is the
# user. Empty: no user logs in with a certificate.
#tls.client-authorities:

# Identity provider whose tokens (JWT) are logins, as the tokens name it. Empty: none.
#oidc.issuer:

# The name under which the identity provider knows this cluster. Required with oidc.issuer.
#oidc.audience:

# Public keys of the identity provider (JWKS): a file or an https address. Required with oidc.issuer.
#oidc.keys:

# CA certificates, in PEM, for an https address in oidc.keys. Empty: those that Java trusts.
#oidc.authorities:

# Claim with the name of the user.
#oidc.user-claim: sub

# Claim with the roles of the user: its name, or a path such as realm_access.roles.
#oidc.roles-claim: groups

# The role that makes a user of the identity provider an administrator. Empty: none.
#oidc.admin-role:

# File for the audit log. A relative path is in the data directory. Empty: its lines are part of the broker's
# log, from the logger millrace.audit.
#audit.file:

# Size at which a new audit.file begins. The nine files before it are kept, with the endings .1 to .9.
#audit.file-bytes: 100MiB

# Time that calls in progress have to finish when the broker stops.
#stop.grace: 10s
