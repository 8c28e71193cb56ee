package io.millrace.it.overload;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Misbehaving clients of the AMQP port. They share one thread and their messages, about 35 MiB of heap. The target's
 * token is the password of a user with all rights on queues and on {@code amq.direct}.
 */
public final class AmqpLoad implements AutoCloseable {
    /** Has large messages, which the consumers never ack. */
    private static final String BACKLOG = "amqp-load-backlog";

    /** Takes the floods of large messages, and keeps few of them. */
    private static final String SINK = "amqp-load-sink";

    /** Takes the floods of small messages, for consumers that never ack. */
    private static final String TASKS = "amqp-load-tasks";

    /** For the well-behaved client. */
    private static final String SMALL = "amqp-load-small";

    private static final String FAN_OUT = "amqp-load-fan-out";
    private static final int FAN_OUT_QUEUES = 8;
    private static final int LARGEST_BYTES = (16 << 20) - (256 << 10);
    private static final int PIECE_BYTES = 64 << 10;

    private enum Behaviour {
        STALLS_BEFORE_THE_LOGIN,
        FLOODS_BEFORE_THE_LOGIN,
        STALLS_IN_A_MESSAGE,
        TRICKLES,
        SENDS_THE_LARGEST_MESSAGES,
        SENDS_MANY_HEADERS,
        SENDS_TO_MANY_QUEUES,
        FLOODS_WITH_SMALL_MESSAGES,
        FLOODS_WITHOUT_READING_REPLIES,
        LEAVES_RETURNS_UNREAD,
        OPENS_MANY_CHANNELS_AND_CONSUMERS,
        NEVER_COMMITS,
        CONSUMES_WITHOUT_READING,
        CONSUMES_SLOWLY,
        CONSUMES_AND_REQUEUES,
        NEVER_ACKS
    }

    private final byte[] login;
    private final byte[] largest = new AmqpFrames().publish(SINK, LARGEST_BYTES).bytes();
    private final byte[] unroutable =
            new AmqpFrames().publish("amqp-load-none", LARGEST_BYTES).bytes();
    private final byte[] manyHeaders =
            new AmqpFrames().publish("", SINK, 1, 16_000).bytes();
    private final byte[] fanOut =
            new AmqpFrames().publish("amq.direct", FAN_OUT, 1 << 20, 0).bytes();
    private final byte[] small =
            new AmqpFrames().repeat(400, frames -> frames.publish(TASKS, 100)).bytes();
    private final byte[] methods =
            new AmqpFrames().repeat(3_000, frames -> frames.qos(1)).bytes();
    private final byte[] heartbeats =
            new AmqpFrames().repeat(8_000, AmqpFrames::heartbeat).bytes();
    private final LoadClients clients;

    /** Starts the clients, which stop after {@code time} at the latest. {@link #prepare} must have run. */
    public AmqpLoad(LoadTarget target, String user, int count, Duration time) throws IOException {
        this.login = login(target, user).bytes();
        this.clients = new LoadClients(target, tls(target), count, time, this::misbehave);
    }

    /** Declares the queues, and stores about 80 MiB for their consumers. */
    public static void prepare(LoadTarget target, String user) throws IOException {
        try (Client client = new Client(target, user)) {
            client.call(new AmqpFrames().declare(BACKLOG, 100), Client.DECLARE_OK);
            client.call(new AmqpFrames().declare(SINK, 2), Client.DECLARE_OK);
            client.call(new AmqpFrames().declare(TASKS, 100_000), Client.DECLARE_OK);
            client.call(new AmqpFrames().declare(SMALL, 100), Client.DECLARE_OK);
            for (int i = 0; i < FAN_OUT_QUEUES; i++) {
                String queue = FAN_OUT + i;
                client.call(new AmqpFrames().declare(queue, 2).bind(queue, "amq.direct", FAN_OUT), Client.BIND_OK);
            }
            client.send(new AmqpFrames().selectConfirms());
            for (int i = 0; i < 24; i++) {
                client.call(new AmqpFrames().publish(BACKLOG, i % 6 == 5 ? LARGEST_BYTES : 1 << 20), Client.ACK);
            }
        }
    }

    static AmqpFrames login(LoadTarget target, String user) {
        String password = target.token();
        return password == null ? new AmqpFrames().login("guest", "guest") : new AmqpFrames().login(user, password);
    }

    private static @Nullable SslContext tls(LoadTarget target) throws IOException {
        SslContextBuilder builder = target.tls();
        return builder == null ? null : builder.sslProvider(SslProvider.JDK).build();
    }

    private void misbehave(Channel socket, int client) {
        Behaviour behaviour = Behaviour.values()[client % Behaviour.values().length];
        boolean isLoggedIn =
                behaviour != Behaviour.STALLS_BEFORE_THE_LOGIN && behaviour != Behaviour.FLOODS_BEFORE_THE_LOGIN;
        send(socket, isLoggedIn ? login : new AmqpFrames().greeting().bytes());
        switch (behaviour) {
            case STALLS_BEFORE_THE_LOGIN -> send(socket, Arrays.copyOf(new byte[] {1, 0, 0, 0, 0, 0x5F, 0}, 20_000));
            case FLOODS_BEFORE_THE_LOGIN -> flood(socket, heartbeats);
            case STALLS_IN_A_MESSAGE -> new Sender(socket, largest, largest.length - 2, PIECE_BYTES, 0).next();
            case TRICKLES -> new Sender(socket, largest, Long.MAX_VALUE, 4 << 10, 100).next();
            case SENDS_THE_LARGEST_MESSAGES -> flood(socket, largest);
            case SENDS_MANY_HEADERS -> flood(socket, manyHeaders);
            case SENDS_TO_MANY_QUEUES -> flood(socket, fanOut);
            case FLOODS_WITH_SMALL_MESSAGES -> {
                send(socket, new AmqpFrames().selectConfirms().bytes());
                flood(socket, small);
            }
            case FLOODS_WITHOUT_READING_REPLIES -> flood(deaf(socket), methods);
            case LEAVES_RETURNS_UNREAD -> flood(deaf(socket), unroutable);
            case OPENS_MANY_CHANNELS_AND_CONSUMERS -> {
                AmqpFrames frames = new AmqpFrames();
                for (int channel = 2; channel <= 2_047; channel++) {
                    frames.open(channel).consume(TASKS);
                }
                send(socket, frames.bytes());
            }
            case NEVER_COMMITS -> {
                send(socket, new AmqpFrames().selectTransactions().bytes());
                flood(socket, fanOut);
            }
            case CONSUMES_WITHOUT_READING ->
                send(deaf(socket), new AmqpFrames().consume(BACKLOG).bytes());
            case CONSUMES_SLOWLY -> {
                send(deaf(socket), new AmqpFrames().qos(1).consume(BACKLOG).bytes());
                LoadClients.every(socket, 500, socket::read);
            }
            case CONSUMES_AND_REQUEUES -> {
                send(socket, new AmqpFrames().consume(BACKLOG).bytes());
                LoadClients.every(
                        socket,
                        1_000,
                        () -> send(socket, new AmqpFrames().requeueAll().bytes()));
            }
            case NEVER_ACKS -> send(socket, new AmqpFrames().consume(TASKS).bytes());
        }
    }

    private static Channel deaf(Channel socket) {
        socket.config().setAutoRead(false);
        return socket;
    }

    private static void send(Channel socket, byte[] bytes) {
        var _ = socket.writeAndFlush(Unpooled.wrappedBuffer(bytes));
    }

    private static void flood(Channel socket, byte[] bytes) {
        new Sender(socket, bytes, Long.MAX_VALUE, PIECE_BYTES, 0).next();
    }

    /** Repeats some bytes up to a total, one piece at a time. */
    private static final class Sender {
        private final Channel socket;
        private final byte[] bytes;
        private final long totalBytes;
        private final int pieceBytes;
        private final int pauseMillis;
        private long sentBytes;

        Sender(Channel socket, byte[] bytes, long totalBytes, int pieceBytes, int pauseMillis) {
            this.socket = socket;
            this.bytes = bytes;
            this.totalBytes = totalBytes;
            this.pieceBytes = pieceBytes;
            this.pauseMillis = pauseMillis;
        }

        void next() {
            int from = (int) (sentBytes % bytes.length);
            int length = (int) Math.min(Math.min(pieceBytes, bytes.length - from), totalBytes - sentBytes);
            sentBytes += length;
            socket.writeAndFlush(Unpooled.wrappedBuffer(bytes, from, length)).addListener(written -> {
                if (written.isSuccess()
                        && sentBytes < totalBytes
                        && !socket.eventLoop().isShuttingDown()) {
                    var _ = socket.eventLoop().schedule(this::next, pauseMillis, TimeUnit.MILLISECONDS);
                }
            });
        }
    }

    @Override
    public void close() {
        clients.close();
    }

    /** A well-behaved client with small messages. */
    public static final class RoundTrip implements AutoCloseable {
        private final Client client;

        public RoundTrip(LoadTarget target, String user) throws IOException {
            client = new Client(target, user);
            client.call(new AmqpFrames().qos(10).consume(SMALL), Client.CONSUME_OK);
        }

        /** Publishes a message, receives it, and acks it. */
        public void run() throws IOException {
            ByteBuffer delivery = client.call(new AmqpFrames().publish(SMALL, 100), Client.DELIVER);
            int consumerTagBytes = delivery.get() & 0xFF;
            client.send(new AmqpFrames().ack(delivery.getLong(delivery.position() + consumerTagBytes)));
        }

        @Override
        public void close() throws IOException {
            client.close();
        }
    }

    /** A connection with blocking calls. */
    static final class Client implements AutoCloseable {
        static final int CONNECTION_CLOSE = 10 << 16 | 50;
        static final int CHANNEL_OPEN_OK = 20 << 16 | 11;
        static final int CHANNEL_CLOSE = 20 << 16 | 40;
        static final int DECLARE_OK = 50 << 16 | 11;
        static final int BIND_OK = 50 << 16 | 21;
        static final int QOS_OK = 60 << 16 | 11;
        static final int CONSUME_OK = 60 << 16 | 21;
        static final int DELIVER = 60 << 16 | 60;
        static final int ACK = 60 << 16 | 80;

        private final Socket socket;
        private final DataInputStream in;

        Client(LoadTarget target, String user) throws IOException {
            socket = tls(target) instanceof JdkSslContext tls
                    ? tls.context().getSocketFactory().createSocket()
                    : new Socket();
            socket.setSoTimeout(60_000);
            socket.setTcpNoDelay(true);
            socket.connect(target.address());
            in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
            call(login(target, user), CHANNEL_OPEN_OK);
        }

        void send(AmqpFrames frames) throws IOException {
            socket.getOutputStream().write(frames.bytes());
        }

        /** Sends frames, and returns the arguments of the next method with an id. */
        ByteBuffer call(AmqpFrames frames, int reply) throws IOException {
            send(frames);
            while (true) {
                int type = in.readByte();
                in.skipNBytes(2);
                ByteBuffer payload = ByteBuffer.wrap(in.readNBytes(in.readInt() + 1));
                int id = type == 1 ? payload.getInt() : 0;
                if (id == reply) {
                    return payload;
                }
                if (id == CONNECTION_CLOSE || id == CHANNEL_CLOSE) {
                    throw new IOException("The broker has refused the client: " + UTF_8.decode(payload));
                }
            }
        }

        @Override
        public void close() throws IOException {
            socket.close();
        }
    }
}
