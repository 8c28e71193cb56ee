package io.millrace.broker;

import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.admin.BrokerChanges;
import io.millrace.broker.cluster.Peer;
import io.millrace.broker.cluster.SecurityLevel;
import io.millrace.broker.cluster.SilentBrokers;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.config.Security;
import io.millrace.broker.config.Setting;
import io.millrace.broker.config.Settings;
import io.millrace.broker.console.BrokerChannels;
import io.millrace.broker.console.Console;
import io.millrace.broker.copy.ReplicaCopies;
import io.millrace.broker.core.Core;
import io.millrace.broker.forward.Forwarding;
import io.millrace.broker.frontend.FrontEnd;
import io.millrace.broker.frontend.FrontEndContext;
import io.millrace.broker.frontend.FrontEndFactory;
import io.millrace.broker.frontend.OpenPort;
import io.millrace.broker.group.GroupCoordinator;
import io.millrace.broker.group.GroupWatch;
import io.millrace.broker.host.DataDirectory;
import io.millrace.broker.host.DirectoryAccess;
import io.millrace.broker.host.OpenShards;
import io.millrace.broker.host.Opening;
import io.millrace.broker.login.AdminToken;
import io.millrace.broker.member.ActiveMember;
import io.millrace.broker.member.Membership;
import io.millrace.broker.member.OwnReplicas;
import io.millrace.broker.member.PeerReplicas;
import io.millrace.broker.member.SecurityChoice;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.CertificateChanges;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.image.TopicRetention;
import io.millrace.broker.metadata.replica.MetadataReplica;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.broker.metadata.replica.MetadataView;
import io.millrace.broker.metadata.routing.MetadataChange;
import io.millrace.broker.metadata.topic.TopicConfigs;
import io.millrace.broker.metadata.topic.TopicSizes;
import io.millrace.broker.net.ConnectionBudget;
import io.millrace.broker.net.ConnectionLimit;
import io.millrace.broker.net.PendingLogins;
import io.millrace.broker.ops.BuildVersion;
import io.millrace.broker.ops.ClusterHealth;
import io.millrace.broker.ops.CopyState;
import io.millrace.broker.ops.History;
import io.millrace.broker.ops.Metrics;
import io.millrace.broker.ops.MetricsVisitors;
import io.millrace.broker.ops.OpsServer;
import io.millrace.broker.ops.Readiness;
import io.millrace.broker.produce.ValidationThreads;
import io.millrace.broker.queue.QueueDispatch;
import io.millrace.broker.queue.admin.QueueSizes;
import io.millrace.broker.repair.OtherReplicas;
import io.millrace.broker.rpc.GrpcServer;
import io.millrace.broker.rpc.call.GrpcSettings;
import io.millrace.broker.tls.BrokerTls;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.MetadataEntry;
import io.millrace.replication.shard.Shard;
import io.millrace.storage.index.IndexMemory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A broker. Its start is the list of steps in {@link #startSteps}; its stop is the same list in reverse. {@link #start}
 * creates it and returns when it serves. A member of a cluster waits without a timeout until it has joined. Then it
 * waits for a limited time for a majority of the metadata's brokers. Any thread may {@link #close} it.
 */
public final class Broker implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Broker.class);

    private static final Duration LEADER_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration HAND_OVER_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration CERTIFICATE_CHECK = Duration.ofSeconds(10);
    private static final int BLOCKING_THREADS = 16;
    private static final int READER_THREADS = 4;
    private static final int ADMISSION_THREADS = 4;
    private static final int PEER_THREADS = 16;
    private static final int CHECK_THREADS = 10;
    private static final int GROUP_THREADS = 16;
    private static final int DECLARE_THREADS = 4;
    private static final int CONSOLE_THREADS = 6;

    private final BrokerConfig config;
    private final Environment environment;
    private final TopicConfigs topicConfigs;
    private final StartedParts parts = new StartedParts();
    private final Changes changes = new Changes();
    private final ConnectionBudget connectionBudget = ConnectionBudget.ofProcess();
    private final AtomicBoolean isClosed = new AtomicBoolean();
    private final CountDownLatch closed = new CountDownLatch(1);
    private final List<OpenPort> frontEndPorts = new ArrayList<>();

    private volatile @Nullable OpenShards opened;
    private volatile @Nullable Membership membership;
    private volatile @Nullable ActiveMember active;
    private volatile @Nullable Fault refusal;
    private volatile boolean isServing;
    private boolean hasFirstLogin;
    private @Nullable Path authorities;
    private int grpcPort;
    private int httpPort;
    private UUID clusterId = new UUID(0, 0);

    private Broker(BrokerConfig config, Environment environment) {
        this.config = config;
        this.environment = environment;
        this.topicConfigs = new TopicConfigs(
                config.limits().maxBatchBytes(),
                TopicRetention.defaults(
                        config.defaults().retentionTime(), config.defaults().retentionBytes()));
    }

    /**
     * Starts a broker, which serves on return. If a step fails, the steps before it are undone.
     *
     * @throws FaultException PORT_IN_USE, DIRECTORY_LOCKED, DIRECTORY_NOT_WRITABLE, WRONG_CLUSTER, NEWER_FORMAT,
     * DAMAGED_DIRECTORY, SHARD_UNAVAILABLE, BROKER_ID_IN_USE, STALE_BROKER, INVALID_CONFIG
     */
    public static Broker start(BrokerConfig config, Environment environment) {
        Broker broker = new Broker(config, environment);
        try {
            broker.startSteps();
            return broker;
        } catch (RuntimeException e) {
            broker.close();
            throw e;
        }
    }

    private void startSteps() {
        DataDirectory directory = parts.add("data directory", openDirectory());
        checkMode(directory);
        Metrics metrics = parts.add("metrics", new Metrics());
        SecurityLevel level =
                new SecurityChoice(config, directory).initial(environment.time().instant());
        BrokerTls tls = BrokerTls.open(config, level, environment.time());
        followCertificate(tls, metrics);
        PendingLogins pendingLogins = new PendingLogins(config.limits().connectionsWithoutLogin(), tls::isRequired);
        BrokerMetrics.pendingLogins(metrics, pendingLogins);
        Opening opening = new Opening();
        Readiness readiness = new Readiness(opening::state);
        OpsServer ops = parts.add(
                "http",
                OpsServer.start(
                        new InetSocketAddress(config.listen().host(), config.httpPort()),
                        connectionLimit("HTTP"),
                        pendingLogins,
                        metrics::scrape,
                        readiness,
                        new MetricsVisitors(List.of(config.listen().reachedAt())),
                        tls));
        httpPort = ops.port();
        IndexMemory memory = parts.add("index memory", IndexMemory.small());
        metrics.gauge(
                "millrace.index.memory.bytes",
                "Memory of the indexes of all shards, outside the heap",
                memory::usedBytes);
        MetadataView view = new MetadataView(changes::metadataAdvanced);
        Membership joined = isMember() ? join(directory, view, tls) : null;
        Semaphore metadataLed = new Semaphore(0);
        changes.onLeadership((shard, leadership) -> {
            if (shard == ShardEntry.METADATA_SHARD) {
                metadataLed.release();
            }
        });
        clusterId = directory.identity().clusterId();
        StuckReplicas stuck = new StuckReplicas(parts.pool("mending", 1));
        OpenShards shards = parts.add(
                "shards",
                new ShardOpening(config, environment, topicConfigs, metrics, changes)
                        .open(directory, memory, view, stuck, opening, joined));
        parts.onStop("http", ops); // before the shards: it reports their metrics
        stuck.opened(shards);
        MetadataReplica replica = shards.metadata();
        if (replica != null) {
            view.offer(replica.image());
        }
        BackgroundWork background = new BackgroundWork(config, environment, parts, metrics);
        ReplicaCopies copying = joined == null ? null : background.copy(shards, joined);
        if (copying != null) {
            stuck.copying(copying);
        }
        OwnReplicas own = new OwnReplicas(
                shards,
                directory.identity().incarnation(),
                copying == null ? shard -> CopyState.NONE : copying::state,
                tls.peers()::beginMillis);
        DirectoryAccess.narrowFolders(directory.root());
        opened = shards;
        if (joined != null) {
            directory.begun();
            joined.opened(shards);
        }
        background.keepUp(shards, this::isCurrent);
        OtherReplicas others = joined == null
                ? OtherReplicas.NONE
                : new PeerReplicas(config.cluster().brokerId(), view::image, joined.leaders(), joined.peers());
        background.repair(shards, others);
        background.compact(shards, view, this::isCurrent);

        ExecutorService blocking = parts.pool("calls", BLOCKING_THREADS);
        ExecutorService readers = parts.pool("reads", READER_THREADS);
        ScheduledExecutorService timers = parts.timers("timers");
        background.followClocks(directory, shards, view, joined, timers);
        BackgroundWork.warnOfMissingListeners(view, timers);
        CoreParts wiring =
                new CoreParts(Security.resolved(config, tls.level()), environment, view, topicConfigs, own, joined);
        Core core = wiring.core(
                directory,
                new CoreParts.Threads(
                        readers,
                        timers,
                        parts.pool("checks", CHECK_THREADS),
                        ValidationThreads.start(parts::pool),
                        parts.stateThread("groups", environment.time()),
                        parts.pool("group-calls", GROUP_THREADS),
                        parts.stateThread("queues", environment.time()),
                        parts.timers("passwords"),
                        parts.pool("declares", DECLARE_THREADS)),
                metrics,
                pendingLogins,
                this::changeHere,
                this::isCurrent);
        followRevocations(tls, view);
        follow(core.groups().coordinator(), shards);
        follow(core.queues().dispatch());
        Forwarding forwarding = forwarding(wiring.forwarding(core.partitions()), metrics);
        if (joined == null || copying == null) {
            new SingleBrokerBootstrap(own, metadataLed, environment.nanos())
                    .form(wiring.metadata(), clusterId, config.cluster().brokerId(), shards.ids());
        } else {
            activate(joined, own, copying, view, wiring);
        }
        core.queues().dispatch().changed(); // the queues were not notified of leaders elected before they existed
        metrics(metrics, core, own);

        History history = new History();
        ConnectionLimit connections = connectionLimit("gRPC");
        GrpcServer grpc = GrpcServer.start(
                core,
                grpcSettings(
                        tls,
                        forwarding,
                        connections,
                        pendingLogins,
                        blocking,
                        readers,
                        timers,
                        health(own),
                        wiring.metadata(),
                        history));
        parts.onStop("grpc", () -> grpc.stop(config.stopGrace()));
        grpcPort = grpc.port();
        core.logins()
                .writeLocal(directory.root(), AdminToken.address(config.listen().host(), grpcPort), tls.authorities());
        BrokerMetrics.clients(metrics, grpc, connections);
        metrics.gauge("millrace.fetch.waiting", "Fetch requests that wait for records", core.fetches()::waiting);
        ops.monitors(call -> core.logins()
                .isAllowed(
                        call.header("Authorization"), call.remote().getAddress(), Operation.MONITOR, Resource.CLUSTER));
        ops.others(console(grpc, view, tls));
        SilentBrokers silent = joined == null ? new SilentBrokers(blocking) : joined.silentBrokers();
        List<BrokerEntry.Listener> more = startFrontEnds(
                core,
                new FrontEndContext(
                        health(own),
                        silent,
                        metrics,
                        tls,
                        this::connectionLimit,
                        blocking,
                        readers,
                        timers,
                        environment.nanos()));
        sample(core, metrics, history, parts.timers("samples"));
        // Only now: a script that waits for /readyz finds every port open, and the administrator's token written.
        readiness.by(new BrokerReadiness(config.cluster().brokerId(), own, core.partitions(), active)::look);

        register(wiring.metadata(), directory, tls.level(), more);
        background.completeQueues(core, changes);
        background.freeFinishedMessages(core, shards, timers);
        BackgroundWork.reconcile(core, own, timers);
        BackgroundWork.copyDeadLetters(core.queues().deadLetters(), changes, parts.timers("dead-letters"));
        grpc.started();
        ActiveMember member = active;
        if (member != null) {
            member.serving();
            parts.onStop("leadership", () -> member.handOver(HAND_OVER_TIMEOUT));
        }
        parts.onStop("readiness", readiness::stopping);
        authorities = tls.authorities();
        hasFirstLogin = tls.isRequired() && view.image().access().users().isEmpty();
        isServing = true;
        BackgroundWork.checkOpenFiles(connectionBudget, timers);
        new OpenWarning(config, tls.level(), tls.isOn(), clientPorts()).start(timers);
        LOG.info(
                "Broker {} of cluster {} serves on {}:{} (http {}), shards {}, data in {}",
                config.cluster().brokerId(),
                clusterId,
                config.listen().host(),
                grpcPort,
                httpPort,
                shards.ids(),
                directory.root());
    }

    private void followCertificate(BrokerTls tls, Metrics metrics) {
        if (tls.isOn()) {
            ScheduledExecutorService timers = parts.timers("certificate");
            var unused = timers.scheduleWithFixedDelay(
                    () -> tls.refresh(isMember()),
                    CERTIFICATE_CHECK.toSeconds(),
                    CERTIFICATE_CHECK.toSeconds(),
                    TimeUnit.SECONDS);
            var unusedEnds = timers.scheduleWithFixedDelay(tls.peers()::endRevoked, 1, 1, TimeUnit.SECONDS);
            metrics.gauge(
                    "millrace.certificate.expires.seconds",
                    "Time until the broker's certificate or one of its authorities expires",
                    () -> Duration.between(environment.time().instant(), tls.end())
                            .toSeconds());
            metrics.gauge("millrace.plaintext.clients", "Connections that clients opened without TLS", tls::plain);
            metrics.gauge(
                    "millrace.plaintext.brokers",
                    "Connections that other brokers opened without TLS",
                    tls.peers()::plain);
        }
    }

    /** Refuses the certificates that the metadata revokes, from here on. */
    private void followRevocations(BrokerTls tls, MetadataView view) {
        Runnable follow = () -> tls.peers().revoke(CertificateChanges.revoked(view.image()));
        changes.onMetadata(follow);
        follow.run();
    }

    /** Makes groups follow leadership and metadata from here on. Both may have changed before. */
    private void follow(GroupCoordinator groups, OpenShards shards) {
        changes.onMetadata(groups::metadataChanged); // first: a group that starts reads the metadata once
        changes.onLeadership((shard, leadership) -> groups.leadershipChanged(shard));
        shards.ids().forEach(groups::leadershipChanged);
    }

    private void follow(QueueDispatch queues) {
        changes.onLeadership((shard, leadership) -> queues.changed());
        changes.onMetadata(queues::changed);
    }

    /** Starts forwarding, for clients that reach only this broker. */
    private @Nullable Forwarding forwarding(@Nullable Forwarding created, Metrics metrics) {
        if (created != null) {
            parts.add("forwarding", created);
            BrokerMetrics.forwarded(metrics, created.traffic());
        }
        return created;
    }

    private boolean isMember() {
        return !config.peers().isStandalone();
    }

    /** Checks the mode of the data directory: it belongs either to a standalone broker or to a member, for ever. */
    private void checkMode(DataDirectory directory) {
        if (directory.formation() != null && !isMember()) {
            throw Fault.of(
                            ErrorCode.INVALID_CONFIG,
                            directory.root().toString(),
                            "The data directory is of a member of cluster "
                                    + directory.identity().clusterId() + ", and cluster.seeds is empty. Set it.")
                    .asException();
        }
        if (directory.formation() == null && directory.hadShards() && isMember()) {
            throw Fault.of(
                            ErrorCode.WRONG_CLUSTER,
                            directory.root().toString(),
                            "The data directory is of a standalone broker: it cannot become a member of a"
                                    + " cluster. Leave cluster.seeds out, or choose an empty directory (--data).")
                    .asException();
        }
    }

    private Membership join(DataDirectory directory, MetadataView view, BrokerTls tls) {
        ExecutorService calls = parts.pool("peer-calls", PEER_THREADS);
        Membership joined =
                parts.add("membership", Membership.begin(config, directory, view, tls, environment.nanos(), calls));
        membership = joined;
        changes.onLeadership(joined::leadershipChanged);
        return joined;
    }

    private void activate(
            Membership joined, OwnReplicas own, ReplicaCopies copying, MetadataView view, CoreParts wiring) {
        ExecutorService asks = parts.pool("peer-asks", PEER_THREADS);
        ScheduledExecutorService looks = parts.timers("looks");
        ActiveMember member = parts.add(
                "member",
                new ActiveMember(
                        joined,
                        own,
                        copying,
                        view,
                        wiring.metadata(),
                        wiring.commands(),
                        wiring.positions(),
                        wiring.replicaCheck(),
                        environment.nanos(),
                        asks));
        active = member;
        changes.onMetadata(member::metadataAdvanced);
        // No part was notified of the metadata received so far. Without this call there are no streams to brokers that
        // joined after the cluster was formed.
        member.metadataAdvanced();
        member.start(looks, wiring.space()::isFull);
    }

    private MetadataChange changeHere(MetadataEntry.Builder entry) {
        ActiveMember member = active;
        if (member == null) {
            throw Fault.of(ErrorCode.SHARD_UNAVAILABLE, "shard/0", "The broker is starting. Try again.")
                    .asException();
        }
        return member.change(entry);
    }

    /**
     * Whether this broker has the newest metadata. Until then, nothing is deleted or decided for good because of the
     * metadata.
     */
    private boolean isCurrent() {
        if (isMember()) {
            ActiveMember member = active;
            return member != null && member.isCurrent();
        }
        OpenShards shards = opened;
        MetadataReplica metadata = shards == null ? null : shards.metadata();
        return metadata != null && metadata.leadership().leading();
    }

    private DataDirectory openDirectory() {
        DirectoryAccess.narrow(config.dataDirectory());
        return DataDirectory.open(
                config.dataDirectory(),
                config.cluster().id(),
                config.cluster().brokerId(),
                config.storage().shards(),
                environment.pid(),
                environment.random());
    }

    private ClusterHealth health(OwnReplicas own) {
        ActiveMember member = active;
        return member != null
                ? member.health()
                : new SingleBrokerHealth(config.cluster().brokerId(), own);
    }

    private ConnectionLimit connectionLimit(String port) {
        return new ConnectionLimit(
                port,
                config.limits().connections(),
                config.limits().connectionsPerAddress(),
                connectionBudget,
                environment.nanos());
    }

    private GrpcSettings grpcSettings(
            BrokerTls tls,
            @Nullable Forwarding forwarding,
            ConnectionLimit connections,
            PendingLogins pendingLogins,
            ExecutorService blocking,
            ExecutorService readers,
            ScheduledExecutorService timers,
            ClusterHealth health,
            MetadataShard metadata,
            History history) {
        BrokerConfig.Limits limits = config.limits();
        return new GrpcSettings(
                new InetSocketAddress(config.listen().host(), config.listen().port()),
                tls.grpc(),
                connections,
                pendingLogins,
                forwarding,
                config.cluster().brokerId(),
                BuildVersion.text(),
                limits.maxBatchBytes(),
                limits.maxResponseBytes(),
                limits.bytesInFlight() / 4,
                limits.maxCallsPerConnection(),
                config.defaults().requestTimeout(),
                limits.stallTime(),
                environment.nanos(),
                environment.time(),
                environment.random(),
                health,
                new BrokerChanges(metadata, health),
                history,
                blocking,
                readers,
                parts.pool("admissions", ADMISSION_THREADS),
                timers);
    }

    private Console console(GrpcServer grpc, MetadataView view, BrokerTls tls) {
        InetSocketAddress bound = new InetSocketAddress(config.listen().host(), grpc.port());
        InetAddress address = bound.getAddress();
        boolean isEverywhere = address != null && address.isAnyLocalAddress();
        BrokerChannels channels = parts.add(
                "console's connections",
                new BrokerChannels(
                        config.cluster().brokerId(),
                        isEverywhere ? new InetSocketAddress(InetAddress.getLoopbackAddress(), grpc.port()) : bound,
                        view::image,
                        tls.peers()));
        return new Console(
                grpc.methods(), channels, config.listen().consoleHosts(), parts.pool("console", CONSOLE_THREADS));
    }

    private void sample(Core core, Metrics metrics, History history, ScheduledExecutorService timers) {
        GroupWatch groups = new GroupWatch(core.groups().look());
        BrokerMetrics.stalls(metrics, groups, core.queues().dispatch());
        metrics.disk(config.dataDirectory());
        new Sampler(
                        groups,
                        new TopicSizes(core.partitions()),
                        new QueueSizes(core.queues().admin(), config.cluster().brokerId()),
                        metrics,
                        history,
                        environment.time(),
                        environment.nanos())
                .start(timers);
    }

    /**
     * Starts the front ends of other modules that the configuration enables. Returns the addresses at which clients
     * reach them.
     */
    private List<BrokerEntry.Listener> startFrontEnds(Core core, FrontEndContext around) {
        List<BrokerEntry.Listener> listeners = new ArrayList<>();
        Set<Setting<?>> installed = new HashSet<>();
        BrokerConfig decided = Security.resolved(config, around.tls().level());
        // An upgrade alone must not take the usual port from a Kafka on the same machine.
        boolean skipsKafka =
                !decided.kafka().port().isRequired() && core.metadata().image().formats() < Formats.THIRD;
        for (FrontEndFactory factory : ServiceLoader.load(FrontEndFactory.class)) {
            installed.add(factory.port());
            if (factory.isWanted(decided) && !(skipsKafka && factory.port().equals(Settings.KAFKA_PORT))) {
                FrontEnd started = factory.start(decided, core, around);
                parts.onStop("front-end", () -> started.stop(config.stopGrace()));
                listeners.addAll(started.listeners());
                frontEndPorts.addAll(started.ports());
            }
        }
        if (decided.kafka().port().isRequired() && !installed.contains(Settings.KAFKA_PORT)) {
            throw notInstalled(Settings.KAFKA_PORT, "Kafka").asException();
        }
        if (decided.amqp().port().isRequired() && !installed.contains(Settings.AMQP_PORT)) {
            throw notInstalled(Settings.AMQP_PORT, "RabbitMQ").asException();
        }
        return listeners;
    }

    private static Fault notInstalled(Setting<Integer> port, String clients) {
        return Fault.of(
                ErrorCode.INVALID_CONFIG,
                port.key(),
                port.key() + " is set, but the listener for " + clients
                        + " is not installed: its jar is missing from lib. Install the complete release, or leave "
                        + port.key() + " out.");
    }

    private void register(
            MetadataShard metadata, DataDirectory directory, SecurityLevel level, List<BrokerEntry.Listener> more) {
        BrokerConfig.Listen listen = config.listen();
        Membership joined = membership;
        ActiveMember member = active;
        BrokerEntry entry = BrokerEntry.of(
                        config.cluster().brokerId(),
                        directory.identity().incarnation(),
                        config.cluster().rack(),
                        listen.reachedAt(),
                        clientPort(),
                        joined == null ? null : joined.self())
                .requiring(level)
                .with(more);
        if (member == null) {
            metadata.register(entry);
        } else {
            member.register(metadata, entry, LEADER_TIMEOUT, this::refused);
        }
    }

    /** Stops this broker, because the cluster refuses it. */
    private void refused(Fault fault) {
        LOG.error("The cluster does not take this broker: {}", fault.message());
        refusal = fault;
        new NamedThreads("refused").newThread(this::close).start();
    }

    private void metrics(Metrics metrics, Core core, OwnReplicas own) {
        BrokerMetrics.admission(metrics, core.admission());
        metrics.gauge(
                "millrace.connections.limit",
                "Client connections that the limit of open files allows",
                connectionBudget::limit);
        metrics.shardGauge(
                "millrace.shard.leading",
                "1 where this broker is the shard's ready leader",
                ShardEntry.METADATA_SHARD,
                () -> own.leads(ShardEntry.METADATA_SHARD) ? 1 : 0);
        Membership joined = membership;
        if (joined != null) {
            BrokerMetrics.members(metrics, joined, own.shards());
        }
    }

    /** Returns the shards, for tests; null until they are open. */
    @Nullable
    OpenShards shards() {
        return opened;
    }

    /** Whether no record or command is waiting to be written. */
    public boolean isAtRest() {
        OpenShards shards = opened;
        return shards == null
                || shards.shards().stream()
                        .map(Shard::stats)
                        .allMatch(stats -> stats.queuedRequests() == 0 && stats.entriesInFlight() == 0);
    }

    public int grpcPort() {
        return grpcPort;
    }

    public int httpPort() {
        return httpPort;
    }

    /** Returns the ports for clients: gRPC, HTTP, and those of the front ends. */
    public List<OpenPort> clientPorts() {
        List<OpenPort> ports = new ArrayList<>();
        ports.add(new OpenPort("grpc", host(), grpcPort));
        ports.add(new OpenPort("http", host(), httpPort));
        ports.addAll(frontEndPorts);
        return ports;
    }

    public String host() {
        return config.listen().host();
    }

    /** Returns how to log in for the first time; null: the broker is open, or has users. */
    @Nullable
    String firstLogin() {
        return hasFirstLogin
                ? FirstLogin.text(
                        config.dataDirectory(), authorities, config.listen().reachedAt(), clientPort())
                : null;
    }

    private int clientPort() {
        int advertised = config.listen().advertisedPort();
        return advertised == 0 ? grpcPort : advertised;
    }

    public UUID clusterId() {
        return clusterId;
    }

    /** Returns how other brokers reach this one; null: it is standalone. */
    public @Nullable Peer peer() {
        Membership joined = membership;
        return joined == null ? null : joined.self();
    }

    /** Returns why the cluster refused this broker, so that it stopped; null: the cluster did not refuse it. */
    public @Nullable Fault refusal() {
        return refusal;
    }

    /**
     * Stops the broker. In a cluster it first transfers its leadership. Then it refuses new work (STOPPING) and gives
     * requests in flight the configured grace period. Then it undoes the steps of the start in reverse, which also
     * flushes the index. Idempotent; a second caller waits for the first.
     */
    @Override
    public void close() {
        if (!isClosed.compareAndSet(false, true)) {
            awaitClosed();
            return;
        }
        parts.close();
        closed.countDown();
        if (isServing) {
            LOG.info("Stopped");
        }
    }

    /** Waits until the broker is stopped. */
    public void awaitClosed() {
        try {
            closed.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
