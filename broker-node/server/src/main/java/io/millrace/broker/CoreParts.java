package io.millrace.broker;

import io.millrace.broker.access.Access;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.clean.Erasures;
import io.millrace.broker.clean.OwnErasures;
import io.millrace.broker.cluster.AtLeader;
import io.millrace.broker.cluster.FullDisks;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.core.Core;
import io.millrace.broker.fetch.Fetches;
import io.millrace.broker.forward.Forwarding;
import io.millrace.broker.forward.Leaders;
import io.millrace.broker.group.GroupCore;
import io.millrace.broker.group.LedPositions;
import io.millrace.broker.host.DataDirectory;
import io.millrace.broker.login.AccessAdmin;
import io.millrace.broker.login.AdminToken;
import io.millrace.broker.login.AuditLines;
import io.millrace.broker.login.AuditLog;
import io.millrace.broker.login.ClientLogins;
import io.millrace.broker.login.Logins;
import io.millrace.broker.login.PasswordChecks;
import io.millrace.broker.login.QueueStorage;
import io.millrace.broker.login.ScramUsers;
import io.millrace.broker.login.UnreadyClients;
import io.millrace.broker.member.Membership;
import io.millrace.broker.member.OwnReplicas;
import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.broker.metadata.replica.MetadataView;
import io.millrace.broker.metadata.replica.ProducerIds;
import io.millrace.broker.metadata.replica.SharedChanges;
import io.millrace.broker.metadata.routing.Groups;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Routes;
import io.millrace.broker.metadata.routing.ShardCommands;
import io.millrace.broker.metadata.topic.NamespaceAdmin;
import io.millrace.broker.metadata.topic.TopicConfigs;
import io.millrace.broker.metadata.topic.Topics;
import io.millrace.broker.net.PendingLogins;
import io.millrace.broker.ops.Metrics;
import io.millrace.broker.produce.Appends;
import io.millrace.broker.produce.DiskSpace;
import io.millrace.broker.produce.JointRecords;
import io.millrace.broker.produce.PlainRecords;
import io.millrace.broker.produce.ValidationThreads;
import io.millrace.broker.queue.QueueDispatch;
import io.millrace.broker.queue.admin.DeadLetters;
import io.millrace.broker.queue.admin.QueueAdmin;
import io.millrace.broker.queue.admin.QueueCore;
import io.millrace.broker.queue.admin.QueueDeclares;
import io.millrace.broker.queue.source.RecordLoader;
import io.millrace.broker.verify.ReplicaCheck;
import io.millrace.broker.verify.Verification;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Assembles the core, for a standalone broker or for a member of a cluster. */
final class CoreParts {
    static final Duration METADATA_TIMEOUT = Duration.ofSeconds(15);

    private static final Duration ERASED_TIMEOUT = Duration.ofSeconds(5);

    private final BrokerConfig config;
    private final Environment environment;
    private final MetadataView view;
    private final TopicConfigs topicConfigs;
    private final OwnReplicas own;
    private final @Nullable Membership membership;
    private final ReplicaCheck replicaCheck;
    private @Nullable MetadataShard metadata;
    private @Nullable ShardCommands commands;
    private @Nullable DiskSpace space;
    private @Nullable LedPositions positions;

    /**
     * The threads of the core.
     *
     * @param groups one thread, on the time of the environment, which must not block
     * @param groupCalls for the calls of groups to other shards
     * @param queues as {@code groups}, for work queues
     * @param declares for the calls that create and delete queues with their topics
     *
     */
    record Threads(
            ExecutorService readers,
            ScheduledExecutorService timers,
            ExecutorService checks,
            ValidationThreads validation,
            ScheduledExecutorService groups,
            ExecutorService groupCalls,
            ScheduledExecutorService queues,
            ScheduledExecutorService passwords,
            ExecutorService declares) {}

    /** @param membership null: the broker is standalone */
    CoreParts(
            BrokerConfig config,
            Environment environment,
            MetadataView view,
            TopicConfigs topicConfigs,
            OwnReplicas own,
            @Nullable Membership membership) {
        this.config = config;
        this.environment = environment;
        this.view = view;
        this.topicConfigs = topicConfigs;
        this.own = own;
        this.membership = membership;
        this.replicaCheck = new ReplicaCheck(own.shards()::required, environment.nanos());
    }

    /**
     * Creates the core. Called once.
     *
     * @param local changes the metadata where this broker, a member, leads it
     * @param isCurrent whether a member has the newest metadata
     */
    Core core(
            DataDirectory directory,
            Threads pools,
            Metrics metrics,
            PendingLogins pending,
            MetadataShard.LocalChanges local,
            BooleanSupplier isCurrent) {
        LongSupplier nanos = environment.nanos();
        BrokerConfig.Limits limits = config.limits();
        Admission admission = admission(pools.timers());
        Partitions partitions = new Partitions(view::image, own.shards()::shard, routes(isCurrent));
        MetadataShard shared = metadata(local);
        ShardCommands toShards = commands(partitions);
        metadata = shared;
        commands = toShards;
        Topics topics = new Topics(
                shared,
                partitions,
                toShards,
                new Topics.Limits(
                        config.defaults().partitions(),
                        config.defaults().isPlacedByModulo() ? Placement.MODULO : Placement.RANGES,
                        limits.maxPartitionsPerTopic(),
                        limits.partitions(),
                        limits.maxBatchBytes()),
                topicConfigs,
                environment.random(),
                nanos);
        DiskSpace probed = new DiskSpace(
                () -> environment.usableBytes().applyAsLong(directory.root()),
                config.storage().diskReserveBytes(),
                config.cluster().brokerId(),
                nanos);
        space = probed;
        metrics.gauge("millrace.disk.usable.bytes", "Free bytes of the data directory's file system", probed::usable);
        metrics.gauge(
                "millrace.disk.full", "1 while appends are refused for want of space", () -> probed.isFull() ? 1 : 0);
        Appends appends = new Appends(
                partitions,
                topics,
                probed,
                membership == null ? new FullDisks(nanos) : membership.fullDisks(),
                pools.validation(),
                environment.time(),
                nanos,
                metrics.times("millrace.produce", "From a batch's arrival to its acknowledgement"));
        PlainRecords plain = new PlainRecords(partitions, topics, appends, environment.time(), nanos);
        QueueAdmin queues = new QueueAdmin(shared, partitions, toShards, environment.random(), nanos);
        RecordLoader loader = new RecordLoader(admission, pools.readers());
        Groups groups = new Groups(partitions, toShards, environment.random());
        Fetches fetches =
                new Fetches(partitions, groups, nanos, pools.readers(), pools.timers(), BrokerMetrics.reads(metrics));
        GroupCore grouped = GroupCore.of(
                partitions,
                groups,
                fetches,
                toShards,
                pools.groups(),
                pools.groupCalls(),
                limits.bytesInFlight(),
                environment.time(),
                nanos,
                environment.random());
        positions = grouped.led();
        SecureRandom secrets = new SecureRandom();
        AuditLines lines = new AuditLines(directory.root(), config.audit());
        metrics.counter(
                "millrace.audit.failures",
                "Lines of the audit log that could not be written to its file, since the start",
                lines::failures);
        AuditLog audit = new AuditLog(config.cluster().brokerId(), environment.time(), lines);
        var unused = pools.timers().scheduleWithFixedDelay(audit::writeRepeats, 1, 1, TimeUnit.SECONDS);
        UnreadyClients unready = new UnreadyClients(config.tls().security(), environment.time());
        BrokerMetrics.unready(metrics, unready);
        Access access =
                new Access(() -> view.image().access(), new QueueStorage(view::image)::queues, unready.counting(audit));
        PasswordChecks passwords = new PasswordChecks(pools.passwords());
        AccessAdmin admin = new AccessAdmin(shared, environment.time(), secrets);
        Logins logins = new Logins(
                config.tls().security(),
                access,
                AdminToken.create(secrets),
                admin,
                passwords,
                audit,
                environment.time(),
                config.oidc());
        metrics.counter(
                "millrace.oidc.key.failures",
                "Times that the keys of the identity provider could not be read, since the start",
                logins::keyFailures);
        return new Core(
                shared,
                partitions,
                new NamespaceAdmin(shared, partitions),
                topics,
                new ProducerIds(shared),
                appends,
                plain,
                new JointRecords(partitions, topics, groups, appends, environment.time(), nanos),
                fetches,
                grouped,
                new QueueCore(
                        queues,
                        new QueueDeclares(
                                topics, queues, new SharedChanges(shared, pools.declares()), pools.declares()),
                        new QueueDispatch(partitions, pools.queues(), loader, environment.time(), nanos),
                        new DeadLetters(queues, partitions, loader, plain, nanos),
                        loader),
                admission,
                verification(toShards, pools.checks()),
                erasures(toShards),
                logins,
                new ClientLogins(
                        logins,
                        () -> view.image().access(),
                        passwords,
                        admin::cluster,
                        new ScramUsers(shared),
                        audit,
                        pending,
                        environment.time(),
                        secrets),
                unready);
    }

    /** Returns the forwarding of calls to other brokers; null: the broker is standalone. */
    @Nullable
    Forwarding forwarding(Partitions partitions) {
        int self = config.cluster().brokerId();
        BrokerConfig.Limits limits = config.limits();
        Membership joined = membership;
        if (joined == null) {
            return null;
        }
        Leaders leaders = new Leaders(
                self,
                partitions,
                Math.max(limits.maxResponseBytes(), limits.maxBatchBytes()),
                limits.maxCallsPerConnection(),
                joined.tls(),
                null);
        joined.silentBrokers().listen(leaders::silent);
        return new Forwarding(self, leaders, environment.nanos());
    }

    private Admission admission(ScheduledExecutorService timers) {
        BrokerConfig.Limits limits = config.limits();
        // An eighth of the heap for each of the two lanes, if limits.bytes-in-flight has its default.
        long queueBytes = limits.bytesInFlight() * 5 / 4;
        Admission admission = new Admission(limits.bytesInFlight(), queueBytes, limits.stallTime());
        long tick = Admission.TICK.toMillis();
        var unused = timers.scheduleWithFixedDelay(admission::tick, tick, tick, TimeUnit.MILLISECONDS);
        return admission;
    }

    private Verification verification(ShardCommands toShards, ExecutorService checks) {
        int self = config.cluster().brokerId();
        Membership joined = membership;
        return new Verification(
                view::image,
                toShards,
                (broker, request, sink) -> {
                    if (broker == self || joined == null) {
                        replicaCheck.run(request, sink);
                    } else {
                        joined.peers().check(broker, request, sink);
                    }
                },
                checks,
                environment.random(),
                environment.nanos());
    }

    private Erasures erasures(ShardCommands toShards) {
        int self = config.cluster().brokerId();
        Membership joined = membership;
        LongSupplier nanos = environment.nanos();
        OwnErasures here = new OwnErasures(own.shards(), nanos);
        return new Erasures(
                view::image,
                toShards,
                here,
                (broker, shard) -> broker == self || joined == null
                        ? here.erasedTo(shard)
                        : joined.peers().erasedTo(broker, shard, nanos.getAsLong() + ERASED_TIMEOUT.toNanos()),
                environment.time(),
                nanos);
    }

    /** Returns the check of this broker's replicas. */
    ReplicaCheck replicaCheck() {
        return replicaCheck;
    }

    private Routes routes(BooleanSupplier isCurrent) {
        int self = config.cluster().brokerId();
        return membership == null
                ? Routes.alone(self, own::leadership)
                : Routes.inCluster(self, own::leadership, membership.leaders(), view::image, isCurrent);
    }

    private MetadataShard metadata(MetadataShard.LocalChanges local) {
        LongSupplier nanos = environment.nanos();
        if (membership != null) {
            return MetadataShard.inCluster(
                    view,
                    local,
                    config.cluster().brokerId(),
                    new AtLeader(membership.leaders(), nanos),
                    membership.peers(),
                    METADATA_TIMEOUT,
                    nanos);
        }
        if (own.metadata() == null) {
            throw new IllegalStateException("a standalone broker has its metadata");
        }
        return MetadataShard.alone(view, own.metadata(), METADATA_TIMEOUT, nanos);
    }

    private ShardCommands commands(Partitions partitions) {
        LongSupplier nanos = environment.nanos();
        int maxGroups = config.limits().groups();
        return membership == null
                ? ShardCommands.alone(partitions, maxGroups, nanos)
                : ShardCommands.inCluster(
                        partitions,
                        maxGroups,
                        nanos,
                        config.cluster().brokerId(),
                        new AtLeader(membership.leaders(), nanos),
                        membership.peers());
    }

    MetadataShard metadata() {
        if (metadata == null) {
            throw new IllegalStateException("the core is not built");
        }
        return metadata;
    }

    LedPositions positions() {
        if (positions == null) {
            throw new IllegalStateException("the core is not built");
        }
        return positions;
    }

    ShardCommands commands() {
        if (commands == null) {
            throw new IllegalStateException("the core is not built");
        }
        return commands;
    }

    /** Returns the free space of this broker's disk. */
    DiskSpace space() {
        if (space == null) {
            throw new IllegalStateException("the core is not built");
        }
        return space;
    }
}
