package io.millrace.amqp.server;

import io.millrace.amqp.state.HeartbeatMonitor;
import io.millrace.amqp.wire.AmqpFrameWriter;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The timers of a connection. It sends heartbeats, and disconnects a silent or stalled client ({@link HeartbeatMonitor}). The
 * time during which the connection is not read does not count as silence: heartbeats of the client then wait in the
 * socket.
 */
final class KeepAlive {
    private static final Logger LOG = LoggerFactory.getLogger(KeepAlive.class);
    private static final Duration LOGIN = Duration.ofSeconds(10);
    private static final Duration TICK = Duration.ofSeconds(5);

    private final AmqpConnection connection;
    private final LongSupplier nanos;
    private final List<Future<?>> timers = new ArrayList<>();
    private HeartbeatMonitor heartbeat;

    KeepAlive(AmqpConnection connection, LongSupplier nanos) {
        this.connection = connection;
        this.nanos = nanos;
        this.heartbeat = new HeartbeatMonitor(0, nanos.getAsLong());
        timers.add(connection.loop().schedule(this::checkLogin, LOGIN.toSeconds(), TimeUnit.SECONDS));
    }

    private void checkLogin() {
        if (!connection.handshake().isOpen()) {
            connection.disconnect();
        }
    }

    /** Notes that the client has sent something. */
    void received() {
        heartbeat.received(nanos.getAsLong());
    }

    /** Notes that the socket has become full, or has room again. */
    void writable(boolean isWritable) {
        heartbeat.writable(isWritable, nanos.getAsLong());
    }

    /** @param seconds the agreed interval of heartbeats; 0: there are none */
    void start(int seconds) {
        heartbeat = new HeartbeatMonitor(seconds, nanos.getAsLong());
        if (seconds > 0) {
            repeat(this::beat, seconds * 500L);
        }
        repeat(this::tick, TICK.toMillis());
    }

    private void repeat(Runnable task, long millis) {
        timers.add(connection.loop().scheduleAtFixedRate(task, millis, millis, TimeUnit.MILLISECONDS));
    }

    private void beat() {
        if (connection.socket().isWritable()) {
            connection.outbox().reply(AmqpFrameWriter.heartbeat(), null);
        }
        if (!connection.isReading()) {
            received();
        } else if (heartbeat.isSilent(nanos.getAsLong())) {
            disconnect(
                    "the client missed three heartbeats. Increase the heartbeat interval if the client blocks while it processes messages");
        }
    }

    private void tick() {
        if (heartbeat.isStalled(nanos.getAsLong())) {
            disconnect("the client has not read from its socket for at least an hour. Lower its prefetch count");
        }
        connection.checkVhost();
        connection.channels().forEach(ClientChannel::tick);
    }

    private void disconnect(String why) {
        LOG.info("Disconnecting {}: {}", connection, why);
        connection.disconnect();
    }

    void close() {
        timers.forEach(timer -> timer.cancel(false));
    }
}
