package io.millrace.amqp;

import io.millrace.amqp.http.ManagementApi;
import io.millrace.amqp.server.AmqpServer;
import io.millrace.broker.access.Caller;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.config.ProtocolPort;
import io.millrace.broker.config.Setting;
import io.millrace.broker.config.Settings;
import io.millrace.broker.core.Core;
import io.millrace.broker.frontend.FrontEndContext;
import io.millrace.broker.frontend.OpenPort;
import io.millrace.broker.http.HttpServer;
import io.millrace.broker.manage.Messaging;
import io.millrace.common.Faults;
import io.millrace.error.ErrorCode;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiFunction;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens the AMQP port and the management port, by the rule of {@link ProtocolPort}. */
final class AmqpPorts implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AmqpPorts.class);
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);

    private final BrokerConfig config;
    private final Core core;
    private final Messaging messaging;
    private final FrontEndContext context;
    private final List<OpenPort> ports = new CopyOnWriteArrayList<>();
    private volatile @Nullable HttpServer management;

    AmqpPorts(BrokerConfig config, Core core, Messaging messaging, FrontEndContext context) {
        this.config = config;
        this.core = core;
        this.messaging = messaging;
        this.context = context;
    }

    /** Fails with PORT_IN_USE if a port that a setting names cannot be opened. */
    void open(AmqpServer server, ToIntFunction<Caller> groupCount) {
        listen("amqp", "AMQP", Settings.AMQP_PORT, config.amqp().port(), server::listen);
        // The usual management port belongs to the broker that has the AMQP port.
        if (!ports.isEmpty() || config.amqp().managementPort().isRequired()) {
            listen(
                    "management",
                    "management API",
                    Settings.AMQP_MANAGEMENT_PORT,
                    config.amqp().managementPort(),
                    (host, port) -> startManagement(host, port, groupCount));
        }
    }

    List<OpenPort> all() {
        return List.copyOf(ports);
    }

    /**
     * Without logins only clients on the broker's own machine are served, unless amqp.host is set.
     *
     * @param bind returns the port; -1: it is in use
     */
    private void listen(
            String name,
            String title,
            Setting<Integer> setting,
            ProtocolPort wanted,
            BiFunction<String, Integer, Integer> bind) {
        if (!wanted.isWanted(config.tls().security()) || (context.isEmbedded() && !wanted.isEnabled())) {
            return;
        }
        String host =
                wanted.hostOr(core.clientLogins().isRequired() ? config.listen().host() : ProtocolPort.LOOPBACK);
        String option = setting.key() + " (--" + name + "-port)";
        int port = bind.apply(host, wanted.number());
        if (port >= 0) {
            LOG.info("Listening for {} clients on {}:{}", title, host, port);
            ports.add(new OpenPort(name, host, port));
        } else if (wanted.isRequired()) {
            throw Faults.failed(
                    ErrorCode.PORT_IN_USE,
                    "port/" + wanted.number(),
                    "Cannot listen for " + title + " clients on " + host + ":" + wanted.number()
                            + ". Stop the process that uses the port, or set " + option
                            + " to another port, to 0 for any free port, or to -1 to disable the listener.");
        } else {
            LOG.warn(
                    "Port {} is in use, so the {} listener is disabled. Set {} to another port, or to -1 if you do not use it.",
                    wanted.number(),
                    title,
                    option);
        }
    }

    private int startManagement(String host, int port, ToIntFunction<Caller> groupCount) {
        try {
            HttpServer started = HttpServer.start(
                    new InetSocketAddress(host, port),
                    context.connectionLimits().apply("management"),
                    context.pendingLogins(),
                    context.tls(),
                    REQUEST_TIMEOUT,
                    new ManagementApi(config, core, messaging, context, InstantSource.system(), ports, groupCount));
            management = started;
            return started.port();
        } catch (IOException e) {
            return -1;
        }
    }

    /** Closes the management port. */
    @Override
    public void close() {
        HttpServer open = management;
        if (open != null) {
            open.close();
        }
    }
}
