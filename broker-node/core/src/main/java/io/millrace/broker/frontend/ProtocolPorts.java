package io.millrace.broker.frontend;

import io.millrace.broker.admission.Admission;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.config.ProtocolPort;
import io.millrace.broker.config.Setting;
import io.millrace.broker.http.AllowedHosts;
import io.millrace.broker.http.ApiHandler;
import io.millrace.broker.http.HttpApi;
import io.millrace.broker.http.HttpServer;
import io.millrace.broker.login.ClientLogins;
import io.millrace.error.ErrorCode;
import io.millrace.protocol.Faults;
import io.millrace.text.Addresses;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens ports by the rule of {@link ProtocolPort}. Thread safe. */
public final class ProtocolPorts implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ProtocolPorts.class);
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);

    private final BrokerConfig config;
    private final ClientLogins logins;
    private final Admission admission;
    private final FrontEndContext context;
    private final List<OpenPort> ports = new CopyOnWriteArrayList<>();
    private final List<HttpServer> servers = new CopyOnWriteArrayList<>();

    public ProtocolPorts(BrokerConfig config, ClientLogins logins, Admission admission, FrontEndContext context) {
        this.config = config;
        this.logins = logins;
        this.admission = admission;
        this.context = context;
    }

    /** Returns a live view of the open ports. */
    public List<OpenPort> all() {
        return Collections.unmodifiableList(ports);
    }

    /**
     * Opens a port, or fails with PORT_IN_USE if a setting requires it. Without logins, the default host is loopback.
     *
     * @param bind returns the port, or -1 if it is in use
     */
    public void listen(
            String name,
            String title,
            Setting<Integer> setting,
            ProtocolPort wanted,
            BiFunction<String, Integer, Integer> bind) {
        if (!wanted.isWanted(config.tls().security()) || (context.isEmbedded() && !wanted.isEnabled())) {
            return;
        }
        String host = wanted.hostOr(logins.isRequired() ? config.listen().host() : ProtocolPort.LOOPBACK);
        String option = setting.key() + " (--" + name + "-port)";
        int port = bind.apply(host, wanted.number());
        if (port >= 0) {
            LOG.info("Listening for {} clients on {}", title, Addresses.format(host, port));
            ports.add(new OpenPort(name, host, port));
        } else if (wanted.isRequired()) {
            throw Faults.failed(
                    ErrorCode.PORT_IN_USE,
                    "port/" + wanted.number(),
                    "Cannot listen for " + title + " clients on " + Addresses.format(host, wanted.number())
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

    /** Opens the port of an HTTP API in the same way. */
    public void listen(String name, Setting<Integer> setting, ProtocolPort wanted, AllowedHosts hosts, HttpApi api) {
        listen(name, api.title(), setting, wanted, (host, port) -> {
            try {
                HttpServer server = HttpServer.start(
                        new InetSocketAddress(host, port),
                        context.connectionLimits().apply(name),
                        context.pendingLogins(),
                        context.tls(),
                        REQUEST_TIMEOUT,
                        api::error,
                        new ApiHandler(api, logins, hosts, admission, context.nanos()));
                servers.add(server);
                return server.port();
            } catch (IOException e) {
                return -1;
            }
        });
    }

    /** Closes the ports of HTTP APIs. */
    @Override
    public void close() {
        servers.forEach(HttpServer::close);
    }
}
