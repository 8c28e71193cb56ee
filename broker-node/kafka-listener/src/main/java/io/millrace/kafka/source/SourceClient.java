package io.millrace.kafka.source;

import io.millrace.error.FaultException;
import io.millrace.text.Addresses;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.ApiVersions;
import org.apache.kafka.clients.BootstrapConfiguration;
import org.apache.kafka.clients.ClientResponse;
import org.apache.kafka.clients.ClientUtils;
import org.apache.kafka.clients.ManualMetadataUpdater;
import org.apache.kafka.clients.MetadataRecoveryStrategy;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.clients.NodeApiVersions;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.ChannelState;
import org.apache.kafka.common.network.Selector;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;

/**
 * Sends requests to the brokers of a source. This is the only user of {@link NetworkClient}, which has TLS, SASL and
 * throttling, but is not a public API of Kafka. One thread uses it, and {@link #poll} completes the futures.
 */
final class SourceClient implements AutoCloseable {
    /** Without a limit, the first bytes from a port with another protocol would be the size of a buffer to allocate. */
    private static final int MAX_RESPONSE_BYTES = 100 << 20;

    private static final int MAX_IN_FLIGHT = 5;
    private static final int MAX_THROTTLE_MILLIS = 60_000;
    private static final long CONNECT_POLL_MILLIS = 50;

    private final ClientProperties properties;
    private final Metrics metrics = new Metrics();
    private final ApiVersions versions = new ApiVersions();
    private final Selector selector;
    private final NetworkClient client;
    private final List<Request> unsent = new ArrayList<>();
    private final List<Request> unanswered = new ArrayList<>();

    /** How the last connection to each node ended. */
    private final Map<String, ChannelState.State> ends = new HashMap<>();
    /** The number of connections that each node has had. */
    private final Map<String, Long> connections = new HashMap<>();
    /** Until when each node throttles the link. The client sends it nothing meanwhile, which is no timeout. */
    private final Map<String, Long> throttledMillis = new HashMap<>();

    private record Request(
            Node node,
            AbstractRequest.Builder<?> builder,
            Duration timeout,
            long createdMillis,
            CompletableFuture<AbstractResponse> response) {}

    /** Faults: INVALID_CONFIG. */
    SourceClient(ClientProperties properties) {
        this.properties = properties;
        AdminClientConfig config = properties.config();
        LogContext context = new LogContext();
        try {
            selector = new Selector(
                    MAX_RESPONSE_BYTES,
                    config.getLong(AdminClientConfig.CONNECTIONS_MAX_IDLE_MS_CONFIG),
                    metrics,
                    Time.SYSTEM,
                    "mirror",
                    Map.of(),
                    false,
                    ClientUtils.createChannelBuilder(config, Time.SYSTEM, context),
                    context);
        } catch (RuntimeException e) {
            metrics.close();
            throw properties.invalid(e);
        }
        client = new NetworkClient(
                selector,
                new ManualMetadataUpdater(properties.bootstrap()),
                config.getString(AdminClientConfig.CLIENT_ID_CONFIG),
                MAX_IN_FLIGHT,
                config.getLong(AdminClientConfig.RECONNECT_BACKOFF_MS_CONFIG),
                config.getLong(AdminClientConfig.RECONNECT_BACKOFF_MAX_MS_CONFIG),
                config.getInt(AdminClientConfig.SEND_BUFFER_CONFIG),
                config.getInt(AdminClientConfig.RECEIVE_BUFFER_CONFIG),
                config.getInt(AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG),
                config.getLong(AdminClientConfig.SOCKET_CONNECTION_SETUP_TIMEOUT_MS_CONFIG),
                config.getLong(AdminClientConfig.SOCKET_CONNECTION_SETUP_TIMEOUT_MAX_MS_CONFIG),
                Time.SYSTEM,
                true,
                versions,
                context,
                MetadataRecoveryStrategy.NONE,
                BootstrapConfiguration.DISABLED,
                false);
    }

    /** @param timeout for the connection, and again for the response */
    CompletableFuture<AbstractResponse> send(Node node, AbstractRequest.Builder<?> builder, Duration timeout) {
        Request request = new Request(node, builder, timeout, nowMillis(), new CompletableFuture<>());
        unsent.add(request);
        unanswered.add(request);
        return request.response();
    }

    void poll(Duration timeout) {
        unsent.removeIf(this::trySend);
        try {
            client.poll(
                    unsent.isEmpty() ? timeout.toMillis() : Math.min(timeout.toMillis(), CONNECT_POLL_MILLIS),
                    nowMillis());
        } catch (RuntimeException e) {
            // The client does not name the connection whose response it failed to parse.
            List<Request> all = List.copyOf(unanswered);
            all.forEach(request -> client.close(request.node().idString()));
            all.forEach(request -> fail(request, notKafka("sent an invalid response", request.node())));
            return;
        }
        selector.connected().forEach(node -> connections.merge(node, 1L, Long::sum));
        selector.disconnected().forEach((node, state) -> ends.put(node, state.state()));
        // The callback of a failed request may add another one.
        for (Request request : List.copyOf(unsent)) {
            if (client.connectionFailed(request.node())) {
                fail(request, disconnected(request.node()));
            } else if (nowMillis() - sendableMillis(request) > request.timeout().toMillis()) {
                fail(request, timedOut(request));
            }
        }
    }

    private long sendableMillis(Request request) {
        return Math.max(
                request.createdMillis(),
                throttledMillis.getOrDefault(request.node().idString(), 0L));
    }

    /** Returns the number of the present connection to a broker, from 1 on. */
    long connection(int broker) {
        return connections.getOrDefault(Integer.toString(broker), 0L);
    }

    /** Throws if a connected node supports only older versions of a request. */
    void requireVersion(Node node, ApiKeys key, short oldest) {
        NodeApiVersions known = versions.get(node.idString());
        var range = known == null ? null : known.apiVersion(key);
        if (range != null && range.maxVersion() < oldest) {
            throw properties.unavailable(new UnsupportedVersionException(
                    "It supports " + key.name + " only up to version " + range.maxVersion()));
        }
    }

    private void fail(Request request, FaultException fault) {
        unsent.remove(request);
        unanswered.remove(request);
        request.response().completeExceptionally(fault);
    }

    private boolean trySend(Request request) {
        long now = nowMillis();
        if (!client.ready(request.node(), now)) {
            return false;
        }
        ends.remove(request.node().idString());
        int timeoutMillis = (int) request.timeout().toMillis();
        client.send(
                client.newClientRequest(
                        request.node().idString(),
                        request.builder(),
                        now,
                        true,
                        timeoutMillis,
                        response -> complete(request, response)),
                now);
        return true;
    }

    private void complete(Request request, ClientResponse response) {
        if (response.hasResponse()) {
            int throttleMillis = Math.min(response.responseBody().throttleTimeMs(), MAX_THROTTLE_MILLIS);
            if (throttleMillis > 0) {
                throttledMillis.put(request.node().idString(), nowMillis() + throttleMillis);
            }
            unanswered.remove(request);
            request.response().complete(response.responseBody());
        } else if (response.versionMismatch() != null) {
            fail(request, properties.unavailable(response.versionMismatch()));
        } else if (response.wasTimedOut()) {
            fail(request, timedOut(request));
        } else if (response.authenticationException() != null) {
            fail(request, properties.unavailable(response.authenticationException()));
        } else {
            fail(request, properties.unavailable("closed the connection at " + address(request.node()) + "."));
        }
    }

    private FaultException timedOut(Request request) {
        return properties.unavailable("did not respond at " + address(request.node()) + " within "
                + request.timeout().toSeconds() + " s. Check the broker, the network, and security.protocol.");
    }

    private FaultException disconnected(Node node) {
        AuthenticationException refusal = client.authenticationException(node);
        if (refusal != null) {
            return properties.unavailable(refusal);
        }
        if (ends.getOrDefault(node.idString(), ChannelState.State.NOT_CONNECTED) == ChannelState.State.NOT_CONNECTED) {
            return properties.unavailable("is unreachable at " + address(node)
                    + ". Check that the broker is running, and "
                    + (node.id() < 0 ? "bootstrap.servers." : "that this host can reach its advertised address."));
        }
        return notKafka("closed the connection before the first request", node);
    }

    private FaultException notKafka(String event, Node node) {
        return properties.unavailable(event + ". Check that " + address(node)
                + " is a Kafka port with security.protocol " + properties.protocol() + ".");
    }

    /** Returns the time of the clock that the client uses for its connections. */
    static long nowMillis() {
        return Time.SYSTEM.milliseconds();
    }

    private static String address(Node node) {
        return Addresses.format(node.host(), node.port());
    }

    /** Any thread. */
    void wakeUp() {
        client.wakeup();
    }

    @Override
    public void close() {
        client.close();
        metrics.close();
    }
}
