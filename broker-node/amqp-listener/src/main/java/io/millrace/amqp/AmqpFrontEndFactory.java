package io.millrace.amqp;

import io.millrace.amqp.manage.AmqpMessaging;
import io.millrace.amqp.publish.Publisher;
import io.millrace.amqp.queue.QueueRouter;
import io.millrace.amqp.server.AmqpServer;
import io.millrace.amqp.server.Services;
import io.millrace.amqp.topology.AmqpQueues;
import io.millrace.amqp.topology.ExchangesByVhost;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.config.Setting;
import io.millrace.broker.config.Settings;
import io.millrace.broker.core.Core;
import io.millrace.broker.frontend.FrontEnd;
import io.millrace.broker.frontend.FrontEndContext;
import io.millrace.broker.frontend.FrontEndFactory;
import io.millrace.broker.frontend.OpenPort;
import io.millrace.broker.manage.QueueMeter;
import io.millrace.broker.manage.UnroutableMeter;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.error.FaultException;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Starts the listener for RabbitMQ's clients. */
public final class AmqpFrontEndFactory implements FrontEndFactory {

    private static final Duration TIDY_PAUSE = Duration.ofMinutes(10);
    private static final Duration LOOK_PAUSE = Duration.ofMillis(500);

    @Override
    public Setting<Integer> port() {
        return Settings.AMQP_PORT;
    }

    @Override
    public boolean isWanted(BrokerConfig config) {
        return true; // a broker without the port still leads queues, and serves management calls
    }

    @Override
    public FrontEnd start(BrokerConfig config, Core core, FrontEndContext around) {
        BrokerConfig.Limits limits = config.limits();
        EventLoopGroup loops = new MultiThreadIoEventLoopGroup(
                Math.max(1, Runtime.getRuntime().availableProcessors() / 4), NioIoHandler.newFactory());
        QueueRouter router = new QueueRouter(core, around);
        AmqpQueues queues = new AmqpQueues(core, config, router, around);
        Publisher publisher = new Publisher(core, router, loops, around.time(), around);
        ExchangesByVhost exchanges = new ExchangesByVhost(core, queues, around.calls());
        QueueMaintenance care = new QueueMaintenance(core, queues, exchanges, router, publisher, around);
        core.queues().dispatch().listen(care);
        UnroutableMeter unroutable = new UnroutableMeter(core.management().survey(), around.time());
        Services services = new Services(
                queues,
                exchanges,
                publisher,
                unroutable,
                core.admission(),
                around.tls(),
                core.clientLogins(),
                core.namespaces(),
                around.nanos(),
                config.amqp().product(),
                config.amqp().heartbeat(),
                config.amqp().consumerTimeout(),
                limits.maxAmqpBodyBytes());
        AmqpServer server =
                new AmqpServer(loops, services, around.connectionLimits().apply("AMQP"), around.sockets());
        QueueMeter meter = new QueueMeter(
                core.partitions(), core.queues().dispatch(), core.management().survey());
        core.management().install(new AmqpMessaging(services, core.partitions(), meter, loops));

        Running running = new Running(server, router, loops, new AmqpPorts(config, core, around));
        queues.deleteAbandoned();
        try {
            running.opened().open(server);
        } catch (FaultException e) {
            running.stop(Duration.ZERO);
            throw e;
        }
        repeat(around, meter::sample, QueueMeter.INTERVAL);
        repeat(around, publisher::tidy, TIDY_PAUSE);
        repeat(around, exchanges::tidy, TIDY_PAUSE);
        repeat(around, unroutable::forgetDeleted, LOOK_PAUSE);
        repeat(around, care::deleteUnused, LOOK_PAUSE);
        repeat(around, publisher::reportExpiring, LOOK_PAUSE);
        around.metrics().gauge("millrace.amqp.connections", "Number of open AMQP connections", server::connections);
        around.metrics()
                .gauge(
                        "millrace.amqp.state.bytes",
                        "Estimated memory used by AMQP channels, consumers, unacked messages, transactions and unsent replies",
                        server::stateBytes);
        around.metrics()
                .counter(
                        "millrace.amqp.late.acks",
                        "AMQP acks that arrived after the lease of their message had expired",
                        server::lateAcks);
        around.metrics()
                .counter(
                        "millrace.amqp.unroutable", "Published AMQP messages that reached no queue", unroutable::total);
        return running;
    }

    private record Running(AmqpServer server, QueueRouter router, EventLoopGroup loops, AmqpPorts opened)
            implements FrontEnd {
        @Override
        public List<OpenPort> ports() {
            return opened.all();
        }

        @Override
        public List<BrokerEntry.Listener> listeners() {
            return List.of();
        }

        @Override
        public void stop(Duration grace) {
            opened.close();
            server.stop(grace);
            router.close();

            loops.shutdownGracefully(0, 2, TimeUnit.SECONDS).awaitUninterruptibly(3, TimeUnit.SECONDS);
        }
    }

    private static void repeat(FrontEndContext around, Runnable task, Duration pause) {
        var unused = around.timers()
                .scheduleWithFixedDelay(
                        () -> around.calls().execute(task), pause.toMillis(), pause.toMillis(), TimeUnit.MILLISECONDS);
    }
}
