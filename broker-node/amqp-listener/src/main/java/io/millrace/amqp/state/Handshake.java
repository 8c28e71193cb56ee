package io.millrace.amqp.state;

import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.ClientMethod;
import io.millrace.amqp.wire.ReplyCode;
import io.millrace.amqp.wire.ServerMethod;
import io.millrace.broker.manage.DefinitionFormat;
import io.millrace.management.ClientConnection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The begin of a connection: login, limits, virtual host. */
public final class Handshake {

    private static final int MAX_CHANNELS = 2_047;
    private static final int MIN_FRAME = 4_096;

    /** The maximum size of a frame, before and after the agreement. */
    public static final int MAX_FRAME = 131_072;

    private static final List<String> CAPABILITIES = List.of(
            "publisher_confirms",
            "exchange_exchange_bindings",
            "basic.nack",
            "direct_reply_to",
            "consumer_cancel_notify",
            "consumer_priorities",
            "connection.blocked",
            "authentication_failure_close",
            "per_consumer_qos");

    private Step step = Step.LOGIN;
    private int channels = MAX_CHANNELS;
    private int frame = MAX_FRAME;
    private int heartbeat;
    private boolean takesCancels;
    private boolean takesRefusals;
    private boolean takesBlocks;
    private Map<String, String> clientProperties = Map.of();

    private enum Step {
        LOGIN,
        LIMITS,
        HOST,
        OPEN
    }

    /**
     * Returns the first method of the connection.
     *
     * @param mechanisms by which the client can log in, separated by spaces
     */
    public static ServerMethod start(String product, String mechanisms) {
        Map<String, Object> capabilities = new TreeMap<>();
        CAPABILITIES.forEach(capability -> capabilities.put(capability, true));
        Map<String, Object> properties = new TreeMap<>();
        properties.put("capabilities", capabilities);
        properties.put("product", product);
        properties.put("version", DefinitionFormat.RABBITMQ_VERSION);
        properties.put("platform", "Java");
        properties.put("information", "Millrace, a broker that is compatible with RabbitMQ clients.");
        return ServerMethod.start(properties, mechanisms);
    }

    public boolean isOpen() {
        return step == Step.OPEN;
    }

    /**
     * Returns the reply to the next method; null: it has none.
     *
     * @param open receives the virtual host that the client asks for, and throws if it is refused
     * @throws AmqpException if the method is not expected
     */
    public @Nullable ServerMethod accept(ClientMethod method, Consumer<String> open) {
        if (step == Step.LIMITS && method instanceof ClientMethod.TuneOk wanted) {
            agree(wanted);
            return null;
        }
        if (step == Step.HOST && method instanceof ClientMethod.ConnectionOpen host) {
            open.accept(host.vhost());
            step = Step.OPEN;
            return ServerMethod.connectionOpenOk();
        }
        throw new AmqpException(ReplyCode.COMMAND_INVALID, "unexpected method during connection negotiation");
    }

    /**
     * Receives what the client can do. If its login is accepted, {@link #accepted} follows.
     *
     * @throws AmqpException if the client has logged in
     */
    public void begin(ClientMethod.StartOk begun) {
        if (step != Step.LOGIN) {
            throw new AmqpException(ReplyCode.COMMAND_INVALID, "unexpected method during connection negotiation");
        }
        clientProperties = ClientConnection.retained(begun.properties());
        Object announced = begun.properties().get("capabilities");
        if (announced instanceof Map<?, ?> capabilities) {
            takesCancels = Boolean.TRUE.equals(capabilities.get("consumer_cancel_notify"));
            takesBlocks = Boolean.TRUE.equals(capabilities.get("connection.blocked"));
            takesRefusals = Boolean.TRUE.equals(capabilities.get("authentication_failure_close"));
        }
    }

    /**
     * Returns the reply to a login that is accepted.
     *
     * @param heartbeat the interval to propose
     */
    public ServerMethod accepted(Duration heartbeat) {
        step = Step.LIMITS;
        int seconds = (int) Math.ceil(heartbeat.toMillis() / 1_000.0);
        return ServerMethod.tune(MAX_CHANNELS, MAX_FRAME, seconds);
    }

    private void agree(ClientMethod.TuneOk wanted) {
        if (wanted.channelMax() == 0 || wanted.channelMax() > MAX_CHANNELS) {
            throw refused("channel_max", wanted.channelMax(), MAX_CHANNELS);
        }
        if (wanted.frameMax() < MIN_FRAME || wanted.frameMax() > MAX_FRAME) {
            throw refused("frame_max", wanted.frameMax(), MAX_FRAME);
        }
        channels = wanted.channelMax();
        frame = (int) wanted.frameMax();
        heartbeat = wanted.heartbeat();
        step = Step.HOST;
    }

    private static AmqpException refused(String what, long wanted, int most) {
        return new AmqpException(
                ReplyCode.NOT_ALLOWED,
                "negotiated " + what + " = " + wanted + " is outside the allowed range; the maximum is " + most);
    }

    public Map<String, String> clientProperties() {
        return clientProperties;
    }

    public int channels() {
        return channels;
    }

    public int frame() {
        return frame;
    }

    /** Returns the interval of heartbeats in seconds; 0: there are none. */
    public int heartbeat() {
        return heartbeat;
    }

    /** Whether the client wants to know of consumers that the broker ends. */
    public boolean takesCancels() {
        return takesCancels;
    }

    /** Whether the client wants to know that its messages are not taken for now. */
    public boolean takesBlocks() {
        return takesBlocks;
    }

    /** Whether the client understands a refused login as a reply. */
    public boolean takesRefusals() {
        return takesRefusals;
    }
}
