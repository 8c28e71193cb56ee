package io.millrace.amqp;

import io.millrace.amqp.manage.AmqpMessaging;
import io.millrace.amqp.publish.Publisher;
import io.millrace.amqp.queue.QueueOperations;
import io.millrace.amqp.server.AmqpServer;
import io.millrace.amqp.server.Services;
import io.millrace.amqp.topology.AmqpQueues;
import io.millrace.amqp.topology.ExchangesByVhost;
import io.millrace.broker.access.Caller;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.core.Core;
import io.millrace.broker.frontend.FrontEndContext;
import io.millrace.broker.frontend.OpenPort;
import io.millrace.broker.manage.Messaging;
import io.millrace.broker.manage.QueueMeter;
import io.millrace.broker.manage.UnroutableMeter;
import io.millrace.broker.periodic.PeriodicTasks;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.ToIntFunction;

/**
 * The listener for RabbitMQ's clients. Every broker has one, because a broker without an AMQP port still leads queues
 * and serves management calls. One thread opens and stops it.
 */
public final class AmqpListener implements AutoCloseable {

    private static final Duration TIDY_PAUSE = Duration.ofMinutes(10);
    private static final Duration REACH_INTERVAL = Duration.ofSeconds(1);
    private static final Duration LOOK_PAUSE = Duration.ofMillis(500);

    private final FrontEndContext context;
    private final EventLoopGroup loops;
    private final QueueOperations operations;
    private final AmqpQueues queues;
    private final Publisher publisher;
    private final ExchangesByVhost exchanges;
    private final QueueMaintenance maintenance;
    private final UnroutableMeter unroutable;
    private final QueueMeter meter;
    private final AmqpServer server;
    private final Messaging messaging;
    private final AmqpPorts ports;

    /** Builds the listener, which has no port before {@link #open}. */
    public AmqpListener(BrokerConfig config, Core core, FrontEndContext context) {
        this.context = context;
        BrokerConfig.Limits limits = config.limits();
        loops = new MultiThreadIoEventLoopGroup(config.machine().listenerThreads(), NioIoHandler.newFactory());
        operations = new QueueOperations(core, context);
        queues = new AmqpQueues(core, config, operations, context);
        unroutable = new UnroutableMeter(core.management().survey(), context.time());
        publisher = new Publisher(core, operations, unroutable, loops, context.time(), context);
        exchanges = new ExchangesByVhost(core, queues, context.calls());
        maintenance = new QueueMaintenance(core, queues, exchanges, operations, publisher, context);
        core.queues().dispatch().listen(maintenance);
        Services services = new Services(
                queues,
                exchanges,
                publisher,
                unroutable,
                core.admission(),
                context.tls(),
                core.clientLogins(),
                core.namespaces(),
                context.nanos(),
                config.amqp().product(),
                config.amqp().heartbeat(),
                config.amqp().consumerTimeout(),
                limits.maxAmqpBodyBytes());
        server = new AmqpServer(
                loops,
                services,
                context.connectionLimits()
                        .apply("AMQP")
                        .acceptingWhile(() -> !context.reach().get().isCutOff()),
                context.sockets());
        meter = new QueueMeter(
                core.partitions(), core.queues().dispatch(), core.management().survey());
        messaging = new AmqpMessaging(services, core.partitions(), meter, loops);
        ports = new AmqpPorts(config, core, messaging, context);
    }

    /** Returns the operations on exchanges and queues, which the gRPC listener offers too. */
    public Messaging messaging() {
        return messaging;
    }

    /**
     * Opens the ports, starts the periodic work, and returns the open ports.
     *
     * @throws FaultException PORT_IN_USE; the caller must still stop the listener
     */
    public List<OpenPort> open(ToIntFunction<Caller> groupCount) {
        queues.deleteAbandoned();
        ports.open(server, groupCount);
        PeriodicTasks tasks = context.tasks();
        tasks.every("amqp-queue-rates", QueueMeter.INTERVAL, meter::sample);
        tasks.every("amqp-reach", REACH_INTERVAL, this::releaseClients);
        tasks.every("amqp-senders", TIDY_PAUSE, publisher::tidy);
        tasks.every("amqp-exchanges", TIDY_PAUSE, exchanges::tidy);
        tasks.every("amqp-unroutable", LOOK_PAUSE, unroutable::forgetDeleted);
        tasks.every("amqp-dead-letters", LOOK_PAUSE, maintenance::retryDeadLetters);
        tasks.every("amqp-unused-queues", LOOK_PAUSE, maintenance::deleteUnused);
        tasks.every("amqp-expiring-messages", LOOK_PAUSE, publisher::reportExpiring);
        context.metrics().gauge("millrace.amqp.connections", "Number of open AMQP connections", server::connections);
        context.metrics()
                .gauge(
                        "millrace.amqp.state.bytes",
                        "Estimated memory used by AMQP channels, consumers, unacked messages, transactions and unsent replies",
                        server::stateBytes);
        context.metrics()
                .counter(
                        "millrace.amqp.late.acks",
                        "AMQP acks that arrived after the lease of their message had expired",
                        server::lateAcks);
        context.metrics()
                .counter(
                        "millrace.amqp.unroutable",
                        "Published AMQP messages and dropped dead letters that reached no queue",
                        unroutable::total);
        return ports.all();
    }

    private void releaseClients() {
        Set<Integer> unreachable = context.reach().get().unreachableShards();
        if (!unreachable.isEmpty()) {
            server.releaseWaiting(queue -> operations.isInAny(queue, unreachable));
        }
    }

    /** Closes the ports, the connections and the listener. Requests in progress have {@code grace} to finish. */
    public void stop(Duration grace) {
        ports.close();
        server.stop(grace);
        close();
    }

    /** Releases the threads and the connections to other brokers. Idempotent. */
    @Override
    public void close() {
        if (!loops.isShuttingDown()) {
            operations.close();
            loops.shutdownGracefully(0, 2, TimeUnit.SECONDS).awaitUninterruptibly(3, TimeUnit.SECONDS);
        }
    }
}
