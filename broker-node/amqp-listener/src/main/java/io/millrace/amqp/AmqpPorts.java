package io.millrace.amqp;

import io.millrace.amqp.http.ManagementApi;
import io.millrace.amqp.server.AmqpServer;
import io.millrace.broker.access.Caller;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.config.ProtocolPort;
import io.millrace.broker.config.Settings;
import io.millrace.broker.core.Core;
import io.millrace.broker.frontend.FrontEndContext;
import io.millrace.broker.frontend.OpenPort;
import io.millrace.broker.frontend.ProtocolPorts;
import io.millrace.broker.http.AllowedHosts;
import io.millrace.broker.manage.Messaging;
import java.time.InstantSource;
import java.util.List;
import java.util.function.ToIntFunction;

/** Opens the AMQP port and the management port, by the rule of {@link ProtocolPort}. */
final class AmqpPorts implements AutoCloseable {

    private final BrokerConfig config;
    private final Core core;
    private final Messaging messaging;
    private final FrontEndContext context;
    private final ProtocolPorts ports;

    AmqpPorts(BrokerConfig config, Core core, Messaging messaging, FrontEndContext context) {
        this.config = config;
        this.core = core;
        this.messaging = messaging;
        this.context = context;
        this.ports = new ProtocolPorts(config, core.clientLogins(), core.admission(), context);
    }

    /** Fails with PORT_IN_USE if a port that a setting names cannot be opened. */
    void open(AmqpServer server, ToIntFunction<Caller> groupCount) {
        ports.listen("amqp", "AMQP", Settings.AMQP_PORT, config.amqp().port(), server::listen);
        // The usual management port belongs to the broker that has the AMQP port.
        if (!ports.all().isEmpty() || config.amqp().managementPort().isRequired()) {
            ports.listen(
                    "management",
                    Settings.AMQP_MANAGEMENT_PORT,
                    config.amqp().managementPort(),
                    new AllowedHosts(
                            Settings.CONSOLE_HOSTS.key(), config.listen().consoleHosts()),
                    new ManagementApi(
                            config, core, messaging, context, InstantSource.system(), ports.all(), groupCount));
        }
    }

    List<OpenPort> all() {
        return List.copyOf(ports.all());
    }

    /** Closes the management port. */
    @Override
    public void close() {
        ports.close();
    }
}
