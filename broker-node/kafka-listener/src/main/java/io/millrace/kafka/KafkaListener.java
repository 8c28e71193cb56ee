package io.millrace.kafka;

import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.coordinator.CoordinatorThread;
import io.millrace.broker.core.Core;
import io.millrace.broker.core.Elections;
import io.millrace.broker.frontend.FrontEndContext;
import io.millrace.broker.frontend.OpenPort;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.common.Threads;
import io.millrace.error.FaultException;
import io.millrace.kafka.api.Apis;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.group.GroupApis;
import io.millrace.kafka.api.security.SecurityApis;
import io.millrace.kafka.api.share.ShareApis;
import io.millrace.kafka.api.share.ShareSessions;
import io.millrace.kafka.api.transaction.TransactionApis;
import io.millrace.kafka.group.KafkaGroupCoordinator;
import io.millrace.kafka.group.state.ClassicGroup;
import io.millrace.kafka.metrics.ApiTimes;
import io.millrace.kafka.metrics.KafkaTraffic;
import io.millrace.kafka.metrics.Rebalances;
import io.millrace.kafka.wire.KafkaServer;
import io.millrace.kafka.wire.WarmUp;
import io.millrace.management.ClientConnection;
import io.millrace.text.Addresses;
import io.millrace.time.Time;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The listener for Kafka's clients. One thread starts and closes it. */
public final class KafkaListener implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(KafkaListener.class);

    /** The name under which brokers register this listener. */
    private static final String LISTENER = "kafka";

    private static final String OUTSIDE_LISTENER = "kafka-outside";

    /** The room for the rest of a request around a batch of the maximum size. */
    private static final int FRAME_OVERHEAD_BYTES = 1 << 20;

    /** The minimum of the frame limit: a group's assignment may have 8 MiB. */
    private static final int MIN_FRAME_BYTES = 9 << 20;

    private static final Duration REACH_INTERVAL = Duration.ofMillis(500);

    private static final int BULK_CALLS = 2;
    private static final int GROUP_CALLS = 32;
    private static final int ASSIGNORS = 4;
    private static final int QUEUED_CALLS = 10_000;

    private final List<KafkaServer> servers = new ArrayList<>();
    private final List<BrokerEntry.Listener> listeners = new ArrayList<>();
    private final List<OpenPort> ports = new ArrayList<>();
    private final List<ExecutorService> pools;

    /**
     * Starts the listener on {@code kafka.port} and {@code kafka.outside-port}.
     *
     * @throws FaultException PORT_IN_USE
     */
    public KafkaListener(BrokerConfig config, Core core, FrontEndContext context) {
        BrokerConfig.Kafka kafka = config.kafka();
        BrokerConfig.Limits limits = config.limits();
        KafkaTraffic traffic = new KafkaTraffic(context.nanos());
        traffic.publish(context.metrics());
        // The queue holds a few tasks for each connection.
        ExecutorService workers =
                Executors.newFixedThreadPool(kafka.threads(), Threads.numbered("broker-kafka-workers"));
        ExecutorService bulkCalls = blockingPool("kafka-bulk-calls", BULK_CALLS);
        KafkaCore kafkaCore = new KafkaCore(
                core,
                new Elections(core.partitions(), context.nanos()),
                context.health(),
                context.reach(),
                LISTENER,
                context.calls(),
                bulkCalls,
                workers,
                context.reads(),
                context.timers(),
                context.time(),
                context.nanos(),
                config.defaults().requestTimeout(),
                limits.maxResponseBytes(),
                config,
                traffic,
                new ApiTimes(context.metrics(), context.nanos()));
        ScheduledThreadPoolExecutor groupThread =
                new ScheduledThreadPoolExecutor(1, Threads.numbered("broker-kafka-groups"));
        groupThread.setRemoveOnCancelPolicy(true);
        groupThread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        ExecutorService groupCalls = blockingPool("kafka-group-calls", GROUP_CALLS);
        ExecutorService assignors = blockingPool("kafka-assignors", ASSIGNORS);
        Rebalances rebalances = new Rebalances();
        rebalances.publish(context.metrics());
        KafkaGroupCoordinator groups = new KafkaGroupCoordinator(
                core.groups().classic(),
                new CoordinatorThread(groupThread, Time.system(), context.nanos()),
                core.localShards(),
                groupCalls,
                assignors,
                new ClassicGroup.Limits(
                        kafka.groups().maxMembers(),
                        kafka.groups().initialDelay().toNanos()),
                rebalances);
        groups.start();
        ShareSessions shares = new ShareSessions(kafkaCore);
        Server inside = new Server(LISTENER, kafka.port().number(), kafka.advertisedHost(), kafka.advertisedPort());
        Server outside = new Server(
                OUTSIDE_LISTENER,
                kafka.outside().port(),
                kafka.outside().advertisedHost().isEmpty()
                        ? kafka.advertisedHost()
                        : kafka.outside().advertisedHost(),
                kafka.outside().advertisedPort());
        pools = List.of(workers, bulkCalls, groupThread, groupCalls, assignors);
        for (Server one : kafka.outside().isOn() ? List.of(inside, outside) : List.of(inside)) {
            Apis apis = apis(kafkaCore.of(one.listener()), groups, shares);
            KafkaServer server;
            try {
                server = start(one.port(), config, core, context, apis, workers, traffic);
            } catch (FaultException e) {
                if (kafka.port().isRequired()) {
                    close();
                    throw e;
                }
                LOG.warn(
                        "Port {} is in use, so the Kafka listener is disabled. Set kafka.port (--kafka-port) to"
                                + " another port, or to -1 if you do not need the listener.",
                        one.port());
                break;
            }
            servers.add(server);
            ports.add(new OpenPort(one.listener(), host(config), server.port()));
            BrokerEntry.Listener listener = new BrokerEntry.Listener(
                    one.listener(),
                    "kafka",
                    "plaintext",
                    one.advertisedHost().isEmpty() ? config.listen().reachedAt() : one.advertisedHost(),
                    one.advertisedPort() == 0 ? server.port() : one.advertisedPort());
            LOG.info("Kafka clients connect to {}", Addresses.format(listener.host(), listener.port()));
            listeners.add(listener);
            if (one.listener().equals(LISTENER) && !config.tls().security().isLoginRequired()) {
                Threads.numbered("broker-kafka-warm-up")
                        .newThread(new WarmUp(apis, new InetSocketAddress(host(config), server.port())))
                        .start();
            }
        }
        context.tasks().every("kafka-reach", REACH_INTERVAL, () -> {
            if (context.reach().get().isStranded()) {
                servers.forEach(KafkaServer::releaseClients);
            }
        });
        context.metrics()
                .gauge(
                        "millrace.kafka.connections",
                        "Open Kafka client connections",
                        () -> servers.stream()
                                .mapToInt(KafkaServer::connections)
                                .sum());
    }

    /** Returns the addresses for clients, which are stored in the broker's metadata entry. */
    public List<BrokerEntry.Listener> advertised() {
        return List.copyOf(listeners);
    }

    /** Returns the open ports. There are none if {@code kafka.port} is {@code auto} and its default is in use. */
    public List<OpenPort> ports() {
        return List.copyOf(ports);
    }

    @Override
    public void close() {
        servers.forEach(KafkaServer::close);
        pools.forEach(ExecutorService::shutdownNow);
    }

    /**
     * A port, and the address that its clients are told.
     *
     * @param advertisedHost empty: that of other clients
     * @param advertisedPort 0: the port
     */
    private record Server(String listener, int port, String advertisedHost, int advertisedPort) {}

    private static String host(BrokerConfig config) {
        return config.kafka().port().hostOr(config.listen().host());
    }

    private static Apis apis(KafkaCore core, KafkaGroupCoordinator groups, ShareSessions shares) {
        return new Apis(
                core,
                Stream.of(
                                GroupApis.all(core, groups),
                                ShareApis.all(core, shares),
                                SecurityApis.all(core),
                                TransactionApis.all(core))
                        .flatMap(List::stream)
                        .toList());
    }

    private static KafkaServer start(
            int port,
            BrokerConfig config,
            Core core,
            FrontEndContext context,
            Apis apis,
            Executor workers,
            KafkaTraffic traffic) {
        BrokerConfig.Limits limits = config.limits();
        int frameBytes = Math.max(MIN_FRAME_BYTES, limits.maxBatchBytes() + FRAME_OVERHEAD_BYTES);
        return KafkaServer.start(
                new KafkaServer.Settings(
                        new InetSocketAddress(host(config), port),
                        context.tls(),
                        core.clientLogins(),
                        config.kafka().threads(),
                        context.connectionLimits()
                                .apply(ClientConnection.KAFKA)
                                .acceptingWhile(() -> !context.reach().get().isStranded()),
                        context.sockets(),
                        Math.max(frameBytes, config.kafka().maxRequestBytes()),
                        frameBytes,
                        config.kafka().idleTime(),
                        limits.stallTime()),
                apis,
                core.admission(),
                workers,
                traffic);
    }

    private static ExecutorService blockingPool(String name, int threads) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                threads,
                threads,
                60,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(QUEUED_CALLS),
                Threads.numbered("broker-" + name));
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }
}
