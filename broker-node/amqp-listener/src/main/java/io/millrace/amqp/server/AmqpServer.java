package io.millrace.amqp.server;

import io.millrace.broker.admission.Admission;
import io.millrace.broker.net.ConnectionLimit;
import io.millrace.broker.net.LimitedServerChannel;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;

/** The server for AMQP clients. A fixed number of threads serves all connections. */
public final class AmqpServer implements AutoCloseable {
    /** Further frames wait in the {@link Outbox}. */
    private static final WriteBufferWaterMark UNREAD = new WriteBufferWaterMark(16 << 10, 32 << 10);

    /** A connection that waits keeps the rest of its last read without a grant. */
    private static final RecvByteBufAllocator READS =
            new AdaptiveRecvByteBufAllocator(64, 2_048, Admission.SMALL_BYTES).maxMessagesPerRead(16);

    private static final InetAddress IPV4 = address(127, 0, 0, 1);
    private static final InetAddress IPV6 = address(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1);

    private final ServerBootstrap bootstrap;
    private final ChannelGroup connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
    private final List<Channel> servers = new ArrayList<>();
    private final LongAdder lateAcks = new LongAdder();
    private final Map<EventLoop, Turns> turns = new ConcurrentHashMap<>();
    private final Quotas quotas;

    public AmqpServer(EventLoopGroup loops, Services services, ConnectionLimit limit) {
        this.quotas = Quotas.of(services.admission());
        this.bootstrap = new ServerBootstrap()
                .group(loops)
                .channelFactory(() -> new LimitedServerChannel(limit, channel -> {}))
                .option(ChannelOption.SO_REUSEADDR, true)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, UNREAD)
                .childOption(ChannelOption.RECVBUF_ALLOCATOR, READS)
                .childHandler(new ChannelInitializer<SocketChannel>() {
                    @Override
                    protected void initChannel(SocketChannel channel) {
                        connections.add(channel);
                        services.logins().accepted(channel);
                        services.tls().accept(channel);
                        Turns ofLoop = turns.computeIfAbsent(channel.eventLoop(), Turns::new);
                        channel.pipeline()
                                .addLast(new Connection(services, channel, quotas.newShares(), ofLoop, lateAcks));
                    }
                });
        services.publisher().onBlocked(() -> each(Connection::diskFull));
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
        boolean isLocal = given.getAddress() != null && given.getAddress().isLoopbackAddress();
        var bound = bootstrap.bind(given).awaitUninterruptibly();
        if (!bound.isSuccess()) {
            return -1;
        }
        servers.add(bound.channel());
        int port = ((InetSocketAddress) bound.channel().localAddress()).getPort();
        for (InetAddress other : List.of(IPV4, IPV6)) {
            if (isLocal && !other.equals(given.getAddress())) {
                var further = bootstrap.bind(new InetSocketAddress(other, port)).awaitUninterruptibly();
                if (further.isSuccess()) {
                    servers.add(further.channel());
                }
            }
        }
        return port;
    }

    private static InetAddress address(int... bytes) {
        byte[] address = new byte[bytes.length];
        for (int i = 0; i < bytes.length; i++) {
            address[i] = (byte) bytes[i];
        }
        try {
            return InetAddress.getByAddress(address);
        } catch (UnknownHostException e) {
            throw new IllegalStateException("an address has 4 or 16 bytes", e);
        }
    }

    public int connections() {
        return connections.size();
    }

    /** Returns the estimated memory of what clients hold apart from admitted messages. */
    public long stateBytes() {
        return quotas.usedBytes();
    }

    /** Returns the number of acks that had no effect, since the leases of their messages had ended. */
    public long lateAcks() {
        return lateAcks.sum();
    }

    @Override
    public void close() {
        servers.forEach(server -> server.close().awaitUninterruptibly());
        each(Connection::stop);
        connections.newCloseFuture().awaitUninterruptibly(1, TimeUnit.SECONDS); // clients answer, and disconnect
        connections.close().awaitUninterruptibly(1, TimeUnit.SECONDS);
    }

    /** Runs a task for each connection, on its event loop. */
    private void each(Consumer<Connection> task) {
        connections.forEach(channel -> channel.eventLoop().execute(() -> {
            Connection connection = channel.pipeline().get(Connection.class);
            if (connection != null) {
                task.accept(connection);
            }
        }));
    }
}
