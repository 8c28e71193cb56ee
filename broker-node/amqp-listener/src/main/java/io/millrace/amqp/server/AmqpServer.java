package io.millrace.amqp.server;

import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.net.ClientPort;
import io.millrace.broker.net.ClientSocket;
import io.millrace.broker.net.ClientSockets;
import io.millrace.broker.net.ConnectionLimit;
import io.millrace.management.ClientConnection;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** The server for AMQP clients. A fixed number of threads serves all connections. */
public final class AmqpServer {
    /** Limits the wait for queues that have no leader, as when a whole cluster stops. */
    private static final Duration REQUEUE_TIMEOUT = Duration.ofSeconds(5);

    /** Further frames wait in the {@link Outbox}. */
    private static final WriteBufferWaterMark UNREAD = new WriteBufferWaterMark(16 << 10, 32 << 10);

    /** A connection that waits keeps the rest of its last read without a grant. */
    private static final RecvByteBufAllocator READS =
            new AdaptiveRecvByteBufAllocator(64, 2_048, Admission.SMALL_BYTES).maxMessagesPerRead(16);

    private static final List<InetAddress> LOOPBACKS = List.of(NetUtil.LOCALHOST4, NetUtil.LOCALHOST6);

    private final ClientPort port;
    private final LongAdder lateAcks = new LongAdder();
    private final Map<EventLoop, Turns> turns = new ConcurrentHashMap<>();
    private final Set<AmqpConnection> unfinished = ConcurrentHashMap.newKeySet();
    private final StateLimits stateLimits;

    public AmqpServer(EventLoopGroup loops, Services services, ConnectionLimit limit, ClientSockets sockets) {
        this.stateLimits = StateLimits.of(services.admission());
        ServerBootstrap options = new ServerBootstrap()
                .group(loops)
                .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, UNREAD)
                .childOption(ChannelOption.RECVBUF_ALLOCATOR, READS);
        this.port = new ClientPort(options, limit, services.logins()::accepted, channel -> {
            ClientSocket socket = sockets.add(channel, ClientConnection.AMQP);
            services.tls().accept(channel);
            Turns ofLoop = turns.computeIfAbsent(channel.eventLoop(), Turns::new);
            AmqpConnection connection =
                    new AmqpConnection(services, channel, socket.client(), stateLimits.newShares(), ofLoop, lateAcks);
            channel.pipeline().addLast(connection);
            socket.attach(new ListedSession(connection));
            unfinished.add(connection);
            var _ = connection.ended().thenRun(() -> unfinished.remove(connection));
        });
        services.publisher().onBlocked(() -> each(AmqpConnection::diskFull));
    }

    /**
     * Listens on an address; for a loopback address also on 127.0.0.1 and ::1, where possible. Some clients try
     * IPv6 first, and not every system has it.
     *
     * @param wanted 0: any free port
     * @return the port; -1: it is in use
     */
    public int listen(String host, int wanted) {
        InetSocketAddress given = new InetSocketAddress(host, wanted);
        int bound = bind(given);
        if (bound >= 0 && given.getAddress().isLoopbackAddress()) {
            LOOPBACKS.stream()
                    .filter(other -> !other.equals(given.getAddress()))
                    .forEach(other -> bind(new InetSocketAddress(other, bound)));
        }
        return bound;
    }

    private int bind(InetSocketAddress address) {
        try {
            return port.bind(address);
        } catch (IOException e) {
            return -1;
        }
    }

    public int connections() {
        return port.connections().size();
    }

    /** Returns the estimated memory of what clients hold apart from admitted messages. */
    public long stateBytes() {
        return stateLimits.usedBytes();
    }

    /** Returns the number of acks that had no effect, since the leases of their messages had ended. */
    public long lateAcks() {
        return lateAcks.sum();
    }

    /** Closes all connections, and requeues their messages. Otherwise the queues would wait for the leases to expire. */
    public void stop(Duration grace) {
        port.unbind();
        each(AmqpConnection::stop);
        port.connections().newCloseFuture().awaitUninterruptibly(1, TimeUnit.SECONDS); // clients answer, and disconnect
        port.close();
        CompletableFuture.allOf(unfinished.stream().map(AmqpConnection::ended).toArray(CompletableFuture[]::new))
                .completeOnTimeout(null, Math.min(grace.toMillis(), REQUEUE_TIMEOUT.toMillis()), TimeUnit.MILLISECONDS)
                .join();
    }

    /** Closes the connections that wait for leaders which this broker cannot reach. Call it periodically while it cannot. */
    public void releaseWaiting(Predicate<AmqpQueue> isUnreachable) {
        each(connection -> connection.closeIfWaiting(isUnreachable));
    }

    /** Runs a task for each connection, on its event loop. */
    private void each(Consumer<AmqpConnection> task) {
        port.connections()
                .forEach(channel -> channel.eventLoop().execute(() -> {
                    AmqpConnection connection = channel.pipeline().get(AmqpConnection.class);
                    if (connection != null) {
                        task.accept(connection);
                    }
                }));
    }
}
