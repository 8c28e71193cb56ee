package io.millrace.broker.config;

import java.time.Duration;
import java.util.List;

/** All settings of a broker, in the order of the reference page. */
public final class Settings {
    /** The text of each setting says what {@code auto} means; {@link ConfigLoader} computes the value. */
    static final String AUTO = "auto";

    private static final long KIB = 1L << 10;
    private static final long MIB = 1L << 20;
    private static final long GIB = 1L << 30;

    public static final Setting<String> DATA_DIRECTORY =
            Setting.text("data-directory", null, "Where everything is stored. Required; one broker per directory.");
    public static final Setting<String> LISTEN_HOST = Setting.text(
            "listen.host",
            "127.0.0.1",
            "Address that the gRPC and HTTP ports listen on. A new broker on another address than loopback is secured:"
                    + " see security.");
    public static final Setting<Integer> LISTEN_PORT =
            Setting.number("listen.port", 0, 65_535, "7070", "gRPC port; 0 takes a free one.");
    public static final Setting<String> ADVERTISED_HOST = Setting.text(
            "listen.advertised-host",
            "",
            "Host name that clients connect to. Empty: listen.host, or the name of this machine if the broker"
                    + " listens on all addresses (0.0.0.0).");
    public static final Setting<Integer> ADVERTISED_PORT =
            Setting.number("listen.advertised-port", 0, 65_535, "0", "Port that clients connect to. 0: the gRPC port.");
    public static final Setting<Integer> HTTP_PORT = Setting.number(
            "http.port",
            0,
            65_535,
            "7071",
            "HTTP port of the console, /metrics, /livez and /readyz. 0: any free port.");
    public static final Setting<String> CONSOLE_HOSTS = Setting.text(
            "http.console-hosts",
            "",
            "Host names under which the console of a broker without logins answers other machines and proxies,"
                    + " separated by commas; * for any name. Everyone who reaches the HTTP port then has full access."
                    + " Empty: only this machine.");
    public static final Setting<String> CLUSTER_ID = Setting.text(
            "cluster.id",
            "",
            "Id of the broker's cluster (a UUID). Empty: the id in the data directory, or a new one for a new"
                    + " directory.");
    public static final Setting<Integer> BROKER_ID = Setting.number(
            "cluster.broker-id", 1, Integer.MAX_VALUE, "1", "Id of this broker. An id is never reused in a cluster.");
    public static final Setting<String> RACK =
            Setting.text("cluster.rack", "", "Rack or availability zone of this broker.");
    public static final Setting<String> SEEDS = Setting.text(
            "cluster.seeds",
            "",
            "Addresses of brokers of the cluster, as host:port of their cluster.port, separated by commas. A new"
                    + " cluster starts with 1, 3 or 5 brokers that all have the same list, which includes"
                    + " themselves. A broker that joins later lists some running brokers. Empty: the broker is"
                    + " standalone.");
    public static final Setting<String> CLUSTER_HOST = Setting.text(
            "cluster.host",
            "",
            "Address that the three cluster ports listen on. Empty: listen.host. Other brokers of a"
                    + " secured cluster must show certificates; else use a closed network.");
    public static final Setting<String> CLUSTER_ADVERTISED_HOST = Setting.text(
            "cluster.advertised-host",
            "",
            "Host name that other brokers connect to. Empty: cluster.host, or the name of this machine if the"
                    + " broker listens on all addresses (0.0.0.0).");
    public static final Setting<Integer> CLUSTER_PORT = Setting.number(
            "cluster.port",
            1,
            65_535,
            "7072",
            "Port for other brokers: joining and metadata. The three cluster ports are open only if cluster.seeds"
                    + " is set.");
    public static final Setting<Integer> RAFT_PORT = Setting.number(
            "cluster.raft-port",
            1,
            65_535,
            "7073",
            "Port for Raft between brokers. It is part of the replicated configuration: do not change it later.");
    public static final Setting<Integer> PAYLOAD_PORT =
            Setting.number("cluster.payload-port", 1, 65_535, "7074", "Port for record data between brokers.");
    public static final Setting<Integer> RETAINED_ENTRIES = Setting.number(
            "cluster.retained-entries",
            10,
            10_000_000,
            "200000",
            "Number of entries that a shard's log keeps for replicas that are behind or new. Each needs some"
                    + " hundred bytes of memory; the number is reduced if all shards together would need more than"
                    + " an eighth of the heap. A replica that needs earlier entries copies the shard from its"
                    + " leader.");
    public static final Setting<Long> RETAINED_BYTES = Setting.bytes(
            "cluster.retained-bytes",
            MIB,
            1024 * GIB,
            "2GiB",
            "Maximum size of the record data that these entries keep on the disk, for each shard.");
    public static final Setting<Long> COPY_RATE = Setting.bytes(
            "cluster.copy-rate",
            64 * KIB,
            16 * GIB,
            "64MiB",
            "Maximum rate in bytes per second at which this broker copies shards from other brokers, for all"
                    + " copies together. Data that is already present counts too.");
    public static final Setting<Integer> SHARDS = Setting.number(
            "storage.shards",
            1,
            64,
            AUTO,
            "Number of data shards of a new broker; in a new cluster, for each seed. A shard is one Raft group"
                    + " with many partitions. auto: a quarter of the processors, at least 1 and at most 2. The"
                    + " value has no effect on an existing data directory.");
    public static final Setting<Long> SEGMENT_BYTES =
            Setting.bytes("storage.segment-bytes", MIB, GIB, "256MiB", "Maximum size of a segment file.");
    public static final Setting<Long> DISK_RESERVE = Setting.bytes(
            "storage.disk-reserve",
            0,
            1024 * GIB,
            "1GiB",
            "Free disk space below which appends are refused (STORAGE_FULL).");
    public static final Setting<Long> REWRITE_RATE = Setting.bytes(
            "storage.rewrite-rate",
            64 * KIB,
            16 * GIB,
            "32MiB",
            "Maximum rate in bytes per second, for all shards together, at which live data is copied out of"
                    + " mostly dead or scattered segment files, so that these can be deleted.");
    public static final Setting<Long> SCRUB_RATE = Setting.bytes(
            "storage.scrub-rate",
            0,
            16 * GIB,
            "8MiB",
            "Rate in bytes per second, for all shards together, at which the broker reads all its data to find"
                    + " damage while other replicas can still repair it. 0: never.");
    public static final Setting<Duration> SCRUB_INTERVAL = Setting.duration(
            "storage.scrub-interval",
            Duration.ofSeconds(1),
            Duration.ofDays(365),
            "1d",
            "Time between the starts of two such passes. If a pass takes longer, the next one starts at once.");
    public static final Setting<Long> MAX_BATCH_BYTES = Setting.bytes(
            "limits.max-batch-bytes",
            64 * KIB,
            64 * MIB,
            "16MiB",
            "Maximum size of a batch or message, and upper limit of the topic setting max.batch.bytes.");
    public static final Setting<Long> MAX_RESPONSE_BYTES = Setting.bytes(
            "limits.max-response-bytes",
            64 * KIB,
            64 * MIB,
            "4MiB",
            "Maximum size of the record data in a fetch response, even if the client requests more. A larger"
                    + " first batch is still sent.");
    public static final Setting<Long> BYTES_IN_FLIGHT = Setting.bytes(
            "limits.bytes-in-flight",
            8 * MIB,
            64 * GIB,
            AUTO,
            "Maximum size of all requests and responses that the broker holds at a time. Beyond it, flow control"
                    + " makes clients wait. The limits for incomplete requests, parsed requests, queues and members of groups follow from it. auto: a fifth of the heap, at most a third of the heap above 160MiB, and at least 16MiB.");
    public static final Setting<Integer> MAX_CALLS = Setting.number(
            "limits.max-calls-per-connection",
            1,
            10_000,
            "256",
            "Maximum number of open calls (streams) on one connection.");
    public static final Setting<Integer> MAX_PARTITIONS = Setting.number(
            "limits.max-partitions-per-topic", 1, 100_000, "10000", "Maximum number of partitions of a topic.");
    public static final Setting<Integer> CONNECTIONS = Setting.number(
            "limits.connections",
            1,
            1_000_000,
            "10000",
            "Maximum number of connections at each port for clients: gRPC, HTTP, Kafka and AMQP. Further ones are"
                    + " closed at once. The limit of open files can allow fewer; the start log names that number.");
    public static final Setting<Integer> CONNECTIONS_PER_ADDRESS = Setting.number(
            "limits.connections-per-address",
            0,
            1_000_000,
            "0",
            "Maximum number of connections from one address at each of these ports. 0: no separate limit, because"
                    + " all clients behind a load balancer, NAT or sidecar share one address. If clients connect"
                    + " directly, 1000 is a good value.");
    public static final Setting<Integer> CONNECTIONS_WITHOUT_LOGIN = Setting.number(
            "limits.connections-without-login",
            1,
            1_000_000,
            "1000",
            "Maximum number of connections to a secured broker whose clients have not logged in yet, at all ports for"
                    + " clients together. A further one closes the oldest. Each is closed after 10"
                    + " seconds.");
    public static final Setting<Integer> PARTITIONS = Setting.number(
            "limits.partitions",
            1,
            10_000_000,
            "500000",
            "Maximum number of partitions of all topics in the cluster. Topics that would exceed it are not"
                    + " created. Use the same value on all brokers.");
    public static final Setting<Integer> GROUPS = Setting.number(
            "limits.groups",
            1,
            10_000_000,
            "100000",
            "Maximum number of groups in the cluster, divided equally among the data shards. Further groups are"
                    + " not created. Use the same value on all brokers. A name counts once for each 249 characters. At the limit, groups of Kafka clients without members and offsets are deleted.");
    public static final Setting<Duration> PRODUCER_EXPIRY = Setting.duration(
            "limits.producer-expiry",
            Duration.ofHours(1),
            Duration.ofDays(3650),
            "7d",
            "Time without a write after which a partition deletes the state of an idempotent producer. Later"
                    + " batches of this producer fail with SESSION_EXPIRED until it opens a new session, and copies"
                    + " of its earlier batches are no longer recognised.");
    public static final Setting<Duration> STALL_TIME = Setting.duration(
            "limits.stall-time",
            Duration.ofMillis(100),
            Duration.ofHours(1),
            "30s",
            "Time for which a slow client may hold memory that other clients wait for. Then it loses its connection or stream."
                    + " A client that stops within a request has a tenth of this time.");
    public static final Setting<Integer> DEFAULT_PARTITIONS = Setting.number(
            "defaults.partitions",
            1,
            10_000,
            AUTO,
            "Default number of partitions of a new topic. auto: 4, and 1 for topics that Kafka's clients create.");
    public static final Setting<String> DEFAULT_PLACEMENT = Setting.text(
            "defaults.placement",
            "ranges",
            "Default placement of a new topic: ranges, or modulo, which assigns keys to partitions as Kafka's Java"
                    + " producer does. Topics that Kafka's clients create always have modulo.");
    public static final Setting<Duration> REQUEST_TIMEOUT = Setting.duration(
            "defaults.request-timeout",
            Duration.ofMillis(100),
            Duration.ofMinutes(10),
            "30s",
            "Timeout of requests for which the client sets no deadline.");
    public static final Setting<Duration> RETENTION_TIME = Setting.duration(
            "defaults.retention-time",
            Duration.ZERO,
            Duration.ofDays(36_500),
            "0s",
            "Default of the topic setting retention.millis: the time from a record's append until it expires. 0s:"
                    + " never. Use the same value on all brokers.");
    public static final Setting<Long> RETENTION_BYTES = Setting.bytes(
            "defaults.retention-bytes",
            0,
            1024 * 1024 * GIB,
            "0",
            "Default of the topic setting retention.bytes: the maximum size of a partition. Older records are"
                    + " deleted. 0: no limit. Use the same value on all brokers.");
    public static final Setting<Integer> KAFKA_PORT = Setting.number(
            "kafka.port",
            -1,
            65_535,
            AUTO,
            "Port for clients that use Apache Kafka's protocol. 0: any free port. -1: none. auto: 9092 on loopback, or"
                    + " none if that is in use, if listen.port is 0, on a secured broker, in a cluster, and until an upgrade from formats 2 is finalised. Set it on all"
                    + " brokers of a cluster or on none.");
    public static final Setting<String> KAFKA_HOST = Setting.text(
            "kafka.host", "", "Address that the Kafka port listens on, unless kafka.port is auto. Empty: listen.host.");
    public static final Setting<String> KAFKA_ADVERTISED_HOST = Setting.text(
            "kafka.advertised-host",
            "",
            "Host name that Kafka clients connect to. Empty: the value of listen.advertised-host.");
    public static final Setting<Integer> KAFKA_ADVERTISED_PORT = Setting.number(
            "kafka.advertised-port", 0, 65_535, "0", "Port that Kafka clients connect to. 0: the Kafka port.");
    public static final Setting<Integer> KAFKA_OUTSIDE_PORT = Setting.number(
            "kafka.outside-port",
            -1,
            65_535,
            "-1",
            "Second port for Kafka clients, in networks that reach the brokers at other addresses. 0: any free port."
                    + " -1: none. Needs kafka.port. Set it on all brokers of a cluster or on none.");
    public static final Setting<String> KAFKA_OUTSIDE_ADVERTISED_HOST = Setting.text(
            "kafka.outside-advertised-host",
            "",
            "Host name that Kafka clients of kafka.outside-port connect to. Empty: that of kafka.port.");
    public static final Setting<Integer> KAFKA_OUTSIDE_ADVERTISED_PORT = Setting.number(
            "kafka.outside-advertised-port",
            0,
            65_535,
            "0",
            "Port that Kafka clients of kafka.outside-port connect to. 0: kafka.outside-port.");
    public static final Setting<String> KAFKA_CREATE_TOPICS = Setting.text(
            "kafka.auto-create-topics",
            "true",
            "Whether a topic is created when a Kafka client requests one that does not exist and permits its"
                    + " creation: true or false.");
    public static final Setting<Duration> KAFKA_IDLE_TIME = Setting.duration(
            "kafka.idle-time",
            Duration.ofSeconds(1),
            Duration.ofDays(1),
            "10m",
            "Time without requests after which a Kafka connection is closed.");
    public static final Setting<Long> KAFKA_MAX_REQUEST_BYTES = Setting.bytes(
            "kafka.max-request-bytes",
            MIB,
            GIB,
            AUTO,
            "Maximum size of a Produce request, which may hold a batch for each partition. A larger one closes its"
                    + " connection. One batch of limits.max-batch-bytes always fits. auto: 100MiB, at most a third of the heap above 160MiB.");
    public static final Setting<Integer> KAFKA_THREADS = Setting.number(
            "kafka.threads",
            1,
            1_000,
            AUTO,
            "Threads that serve the connections of Kafka clients. auto: a quarter of the processors, at least 1.");
    public static final Setting<Integer> KAFKA_GROUP_MAX_MEMBERS = Setting.number(
            "kafka.group-max-members", 1, 100_000, "1000", "Maximum number of members of a group of Kafka clients.");
    public static final Setting<Duration> KAFKA_GROUP_INITIAL_DELAY = Setting.duration(
            "kafka.group-initial-delay",
            Duration.ZERO,
            Duration.ofMinutes(5),
            "200ms",
            "Time that an empty group of Kafka clients waits for further members before its first assignment.");
    public static final Setting<String> SECURITY = Setting.text(
            "security",
            "auto",
            "auto: a new broker that other machines reach is secured; an existing one stays as it is, and a new member"
                    + " of a cluster does as the cluster. on: the broker is secured. off: it is not, and every client"
                    + " that reaches it can do everything. brokers: prepares on for a running cluster; other brokers need"
                    + " certificates, and clients may log in, but need not. A secured broker accepts only TLS, every"
                    + " client logs in, and the cluster ports accept only certificates of brokers. /livez and /readyz are"
                    + " answered to every client.");
    public static final Setting<String> TLS_CERTIFICATE = Setting.text(
            "tls.certificate",
            "tls/broker.pem",
            "Certificate of this broker, followed by those that connect it to its authority, in PEM. A relative path is"
                    + " searched in the folder of the configuration file, then in the data directory. If the file"
                    + " exists, all ports accept TLS. The broker uses a changed file within 10 seconds.");
    public static final Setting<String> TLS_KEY = Setting.text(
            "tls.key",
            "tls/broker.key",
            "Private key of the certificate, in PEM and not encrypted. Other users of the machine must not be able"
                    + " to read it.");
    public static final Setting<String> TLS_AUTHORITIES = Setting.text(
            "tls.authorities",
            "tls/ca.pem",
            "Certificates of the authorities that issue the certificates of brokers, in PEM. With several, an"
                    + " authority is replaced without an interruption.");
    public static final Setting<String> TLS_CLIENT_AUTHORITIES = Setting.text(
            "tls.client-authorities",
            "",
            "File with the authorities that issue certificates of users, in PEM. The common name of a certificate is the"
                    + " user. Empty: no user logs in with a certificate.");
    public static final Setting<String> OIDC_ISSUER = Setting.text(
            "oidc.issuer", "", "Identity provider whose tokens (JWT) are logins, as the tokens name it. Empty: none.");
    public static final Setting<String> OIDC_AUDIENCE = Setting.text(
            "oidc.audience",
            "",
            "The name under which the identity provider knows this cluster. Required with oidc.issuer.");
    public static final Setting<String> OIDC_KEYS = Setting.text(
            "oidc.keys",
            "",
            "Public keys of the identity provider (JWKS): a file or an https address. Required with oidc.issuer.");
    public static final Setting<String> OIDC_AUTHORITIES = Setting.text(
            "oidc.authorities",
            "",
            "CA certificates, in PEM, for an https address in oidc.keys. Empty: those that Java trusts.");
    public static final Setting<String> OIDC_USER_CLAIM =
            Setting.text("oidc.user-claim", "sub", "Claim with the name of the user.");
    public static final Setting<String> OIDC_ROLES_CLAIM = Setting.text(
            "oidc.roles-claim",
            "groups",
            "Claim with the roles of the user: its name, or a path such as realm_access.roles.");
    public static final Setting<String> OIDC_ADMIN_ROLE = Setting.text(
            "oidc.admin-role",
            "",
            "The role that makes a user of the identity provider an administrator. Empty: none.");
    public static final Setting<String> AUDIT_FILE = Setting.text(
            "audit.file",
            "",
            "File for the audit log. A relative path is in the data directory. Empty: its lines are part of the broker's"
                    + " log, from the logger millrace.audit.");
    public static final Setting<Long> AUDIT_FILE_BYTES = Setting.bytes(
            "audit.file-bytes",
            64 * KIB,
            1024 * GIB,
            "100MiB",
            "Size at which a new audit.file begins. The nine files before it are kept, with the endings .1 to .9.");
    public static final Setting<Integer> AMQP_PORT = Setting.number(
            "amqp.port",
            -1,
            65_535,
            AUTO,
            "Port for clients of RabbitMQ (AMQP 0-9-1). 0: any free port. -1: none. auto: 5672 on loopback, or none if"
                    + " that is in use, if listen.port is 0, and on a secured broker.");
    public static final Setting<String> AMQP_HOST = Setting.text(
            "amqp.host",
            "",
            "Address that the AMQP port listens on, unless amqp.port is auto. Empty: listen.host on a secured broker,"
                    + " otherwise loopback.");
    public static final Setting<String> AMQP_PRODUCT = Setting.text(
            "amqp.product",
            "RabbitMQ",
            "Product name that the broker reports to AMQP clients. Some clients use RabbitMQ's extensions only with its name:"
                    + " with another name, Celery's tasks with a countdown block their workers.");
    public static final Setting<Duration> AMQP_HEARTBEAT = Setting.duration(
            "amqp.heartbeat",
            Duration.ZERO,
            Duration.ofHours(1),
            "60s",
            "Heartbeat interval that the broker proposes to AMQP clients, rounded up to seconds. The client's answer"
                    + " applies. 0s: none.");
    public static final Setting<Integer> AMQP_ACK_WINDOW = Setting.number(
            "amqp.ack-window",
            0,
            10_000,
            "1",
            "Number of acks of an AMQP consumer that may be in progress without delaying its next message. A crash of its broker"
                    + " repeats at most its prefetch plus this number of messages. A larger window speeds up consumers with a small prefetch.");
    public static final Setting<Duration> AMQP_KEEP_DONE_TIME = Setting.duration(
            "amqp.keep-done-time",
            Duration.ofSeconds(1),
            Duration.ofDays(3_650),
            "1d",
            "Time from its publish for which a finished message stays in a new AMQP queue, for a rewind. Unfinished"
                    + " messages always stay.");
    public static final Setting<Long> AMQP_KEEP_DONE_BYTES = Setting.bytes(
            "amqp.keep-done-bytes",
            1024,
            1024 * 1024 * GIB,
            "64MiB",
            "Size of a new AMQP queue beyond which its oldest finished messages are deleted.");
    public static final Setting<Duration> STOP_GRACE = Setting.duration(
            "stop.grace",
            Duration.ZERO,
            Duration.ofMinutes(10),
            "10s",
            "Time that calls in progress have to finish when the broker stops.");

    private static final List<Setting<?>> ALL = List.of(
            DATA_DIRECTORY,
            LISTEN_HOST,
            LISTEN_PORT,
            ADVERTISED_HOST,
            ADVERTISED_PORT,
            HTTP_PORT,
            CONSOLE_HOSTS,
            CLUSTER_ID,
            BROKER_ID,
            RACK,
            SEEDS,
            CLUSTER_HOST,
            CLUSTER_ADVERTISED_HOST,
            CLUSTER_PORT,
            RAFT_PORT,
            PAYLOAD_PORT,
            RETAINED_ENTRIES,
            RETAINED_BYTES,
            COPY_RATE,
            SHARDS,
            SEGMENT_BYTES,
            DISK_RESERVE,
            REWRITE_RATE,
            SCRUB_RATE,
            SCRUB_INTERVAL,
            MAX_BATCH_BYTES,
            MAX_RESPONSE_BYTES,
            BYTES_IN_FLIGHT,
            MAX_CALLS,
            MAX_PARTITIONS,
            CONNECTIONS,
            CONNECTIONS_PER_ADDRESS,
            CONNECTIONS_WITHOUT_LOGIN,
            PARTITIONS,
            GROUPS,
            PRODUCER_EXPIRY,
            STALL_TIME,
            DEFAULT_PARTITIONS,
            DEFAULT_PLACEMENT,
            REQUEST_TIMEOUT,
            RETENTION_TIME,
            RETENTION_BYTES,
            KAFKA_PORT,
            KAFKA_HOST,
            KAFKA_ADVERTISED_HOST,
            KAFKA_ADVERTISED_PORT,
            KAFKA_OUTSIDE_PORT,
            KAFKA_OUTSIDE_ADVERTISED_HOST,
            KAFKA_OUTSIDE_ADVERTISED_PORT,
            KAFKA_CREATE_TOPICS,
            KAFKA_IDLE_TIME,
            KAFKA_MAX_REQUEST_BYTES,
            KAFKA_THREADS,
            KAFKA_GROUP_MAX_MEMBERS,
            KAFKA_GROUP_INITIAL_DELAY,
            AMQP_PORT,
            AMQP_HOST,
            AMQP_PRODUCT,
            AMQP_HEARTBEAT,
            AMQP_ACK_WINDOW,
            AMQP_KEEP_DONE_TIME,
            AMQP_KEEP_DONE_BYTES,
            SECURITY,
            TLS_CERTIFICATE,
            TLS_KEY,
            TLS_AUTHORITIES,
            TLS_CLIENT_AUTHORITIES,
            OIDC_ISSUER,
            OIDC_AUDIENCE,
            OIDC_KEYS,
            OIDC_AUTHORITIES,
            OIDC_USER_CLAIM,
            OIDC_ROLES_CLAIM,
            OIDC_ADMIN_ROLE,
            AUDIT_FILE,
            AUDIT_FILE_BYTES,
            STOP_GRACE);

    private Settings() {}

    public static List<Setting<?>> all() {
        return ALL;
    }
}
