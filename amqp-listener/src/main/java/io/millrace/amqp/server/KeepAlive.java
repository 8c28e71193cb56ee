package io.millrace.amqp.server;

import io.millrace.amqp.wire.FrameWriter;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The timers of a connection. It sends heartbeats, and disconnects a client that sends nothing for three intervals. The
 * time during which the connection is not read does not count: heartbeats of the client then wait in the socket. It
 * also extends the leases of the messages that the client has.
 */
final class KeepAlive {
    private static final Duration LOGIN = Duration.ofSeconds(10);
    private static final Duration LEASES = Duration.ofSeconds(5);
    private static final int MOST_SILENT_INTERVALS = 3;

    private final Connection connection;
    private final LongSupplier nanos;
    private final Duration stallTime;
    private @Nullable Future<?> heartbeats;
    private @Nullable Future<?> leases;
    private final Future<?> login;
    private long receivedNanos;
    private long writableNanos;

    KeepAlive(Connection connection, LongSupplier nanos, Duration stallTime) {
        this.connection = connection;
        this.nanos = nanos;
        this.stallTime = stallTime;
        this.receivedNanos = nanos.getAsLong();
        this.writableNanos = receivedNanos;
        this.login = connection.loop().schedule(this::checkLogin, LOGIN.toSeconds(), TimeUnit.SECONDS);
    }

    private void checkLogin() {
        if (!connection.handshake().isOpen()) {
            connection.disconnect();
        }
    }

    /** Notes that the client has sent something. */
    void received() {
        receivedNanos = nanos.getAsLong();
    }

    /** @param seconds the agreed interval of heartbeats; 0: there are none */
    void start(int seconds) {
        if (seconds > 0) {
            long halfMillis = seconds * 500L;
            heartbeats = connection
                    .loop()
                    .scheduleAtFixedRate(() -> beat(seconds), halfMillis, halfMillis, TimeUnit.MILLISECONDS);
        }
        leases = connection
                .loop()
                .scheduleAtFixedRate(this::extend, LEASES.toSeconds(), LEASES.toSeconds(), TimeUnit.SECONDS);
    }

    private void beat(int seconds) {
        Channel socket = connection.socket();
        ByteBuf out = socket.alloc().buffer(8);
        FrameWriter.heartbeat(out);
        var unused = socket.writeAndFlush(out);
        if (!connection.isReading()) {
            received();
        } else if (nanos.getAsLong() - receivedNanos
                > TimeUnit.SECONDS.toNanos((long) seconds * MOST_SILENT_INTERVALS)) {
            connection.disconnect();
        }
    }

    private void extend() {
        long now = nanos.getAsLong();
        if (connection.socket().isWritable()) {
            writableNanos = now;
        } else if (now - writableNanos > stallTime.toNanos()) {
            connection.disconnect();
        }
        connection.channels().forEach(ClientChannel::tick);
    }

    void close() {
        login.cancel(false);
        if (heartbeats != null) {
            heartbeats.cancel(false);
        }
        if (leases != null) {
            leases.cancel(false);
        }
    }
}
