package io.millrace.kafka.wire;

import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Lane;
import io.millrace.broker.login.ClientLogins;
import io.millrace.broker.net.ConnectionLimit;
import io.millrace.broker.net.LimitedServerChannel;
import io.millrace.broker.tls.BrokerTls;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.kafka.api.Apis;
import io.millrace.kafka.api.call.UnstoredBatches;
import io.millrace.kafka.metrics.Traffic;
import io.millrace.kafka.security.ConnectionLogin;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.stream.ChunkedWriteHandler;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** The server for Kafka clients. A fixed number of threads serves all connections. */
public final class KafkaServer implements AutoCloseable {
    private static final Duration FRAME_TIME = Duration.ofSeconds(30);

    private final EventLoopGroup loops;
    private final ChannelGroup connections;
    private final Channel server;

    private KafkaServer(EventLoopGroup loops, ChannelGroup connections, Channel server) {
        this.loops = loops;
        this.connections = connections;
        this.server = server;
    }

    /** The address and the limits of the server. */
    public record Settings(
            InetSocketAddress address,
            BrokerTls tls,
            ClientLogins logins,
            int threads,
            ConnectionLimit connections,
            int maxProduceBytes,
            int maxOtherBytes,
            Duration idleTime,
            Duration stallTime) {}

    /**
     * Starts the server, which accepts connections once this method returns.
     *
     * @param workers parse and handle requests with many elements
     * @throws FaultException PORT_IN_USE
     */
    public static KafkaServer start(
            Settings settings, Apis apis, Admission admission, Executor workers, Traffic traffic) {
        EventLoopGroup loops = new MultiThreadIoEventLoopGroup(settings.threads(), NioIoHandler.newFactory());
        ChannelGroup connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
        Connection.Limits limits = new Connection.Limits(
                settings.maxProduceBytes(),
                settings.maxOtherBytes(),
                FRAME_TIME,
                settings.idleTime(),
                settings.stallTime());
        Semaphore unstored = new Semaphore((int) (admission.limitBytes(Lane.PARSED) / UnstoredBatches.BATCH_BYTES));
        Connection.Services services = new Connection.Services(apis, admission, workers, unstored, traffic);
        ServerBootstrap bootstrap = new ServerBootstrap()
                .group(loops)
                .channelFactory(() -> new LimitedServerChannel(settings.connections(), settings.logins()::accepted))
                .option(ChannelOption.SO_REUSEADDR, true)
                .childOption(ChannelOption.AUTO_READ, false)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childHandler(new ChannelInitializer<SocketChannel>() {
                    @Override
                    protected void initChannel(SocketChannel channel) {
                        connections.add(channel);
                        settings.tls().accept(channel);
                        InetSocketAddress client = channel.remoteAddress(); // null: it is closed already
                        ConnectionLogin login =
                                new ConnectionLogin(settings.logins(), client == null ? null : client.getAddress());
                        channel.pipeline()
                                .addLast(new ChunkedWriteHandler(), new Connection(channel, services, limits, login));
                    }
                });
        var bound = bootstrap.bind(settings.address()).awaitUninterruptibly();
        if (!bound.isSuccess()) {
            var unused = loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
            throw new FaultException(
                    Fault.of(
                            ErrorCode.PORT_IN_USE,
                            "port/" + settings.address().getPort(),
                            "Cannot listen for Kafka clients on "
                                    + settings.address().getHostString() + ":"
                                    + settings.address().getPort() + ": "
                                    + bound.cause().getMessage()
                                    + ". Stop the process that has the port, or set kafka.port (--kafka-port; 0 takes"
                                    + " a free one)."),
                    bound.cause());
        }
        return new KafkaServer(loops, connections, bound.channel());
    }

    public int port() {
        return ((InetSocketAddress) server.localAddress()).getPort();
    }

    public int connections() {
        return connections.size();
    }

    @Override
    public void close() {
        server.close().awaitUninterruptibly();
        connections.close().awaitUninterruptibly(1, TimeUnit.SECONDS);
        loops.shutdownGracefully(0, 2, TimeUnit.SECONDS).awaitUninterruptibly(3, TimeUnit.SECONDS);
    }
}
