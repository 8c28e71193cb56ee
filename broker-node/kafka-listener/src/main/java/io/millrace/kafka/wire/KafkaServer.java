package io.millrace.kafka.wire;

import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Lane;
import io.millrace.broker.login.ClientLogins;
import io.millrace.broker.net.ClientPort;
import io.millrace.broker.net.ClientSocket;
import io.millrace.broker.net.ClientSockets;
import io.millrace.broker.net.ConnectionLimit;
import io.millrace.broker.tls.BrokerTls;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.kafka.api.Apis;
import io.millrace.kafka.api.call.UnstoredBatches;
import io.millrace.kafka.metrics.KafkaTraffic;
import io.millrace.kafka.security.ConnectionLogin;
import io.millrace.management.ClientConnection;
import io.millrace.protocol.Faults;
import io.millrace.text.Addresses;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.handler.stream.ChunkedWriteHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The server for Kafka clients. A fixed number of threads serves all connections. */
public final class KafkaServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(KafkaServer.class);
    private static final Duration FRAME_TIME = Duration.ofSeconds(30);

    private final EventLoopGroup loops;
    private final ClientPort port;
    private final int number;

    private KafkaServer(EventLoopGroup loops, ClientPort port, int number) {
        this.loops = loops;
        this.port = port;
        this.number = number;
    }

    /** The address and the limits of the server. */
    public record Settings(
            InetSocketAddress address,
            BrokerTls tls,
            ClientLogins logins,
            int threads,
            ConnectionLimit connections,
            ClientSockets sockets,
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
            Settings settings, Apis apis, Admission admission, Executor workers, KafkaTraffic traffic) {
        EventLoopGroup loops = new MultiThreadIoEventLoopGroup(settings.threads(), NioIoHandler.newFactory());
        Connection.Limits limits = new Connection.Limits(
                settings.maxProduceBytes(),
                settings.maxOtherBytes(),
                FRAME_TIME,
                settings.idleTime(),
                settings.stallTime());
        Semaphore unstored = new Semaphore((int) (admission.limitBytes(Lane.PARSED) / UnstoredBatches.BATCH_BYTES));
        Connection.Services services = new Connection.Services(apis, admission, workers, unstored, traffic);
        ClientPort port = new ClientPort(
                new ServerBootstrap().group(loops).childOption(ChannelOption.AUTO_READ, false),
                settings.connections(),
                settings.logins()::accepted,
                channel -> {
                    ClientSocket socket = settings.sockets().add(channel, ClientConnection.KAFKA);
                    settings.tls().accept(channel);
                    InetSocketAddress client = channel.remoteAddress(); // null: it is closed already
                    ConnectionLogin login =
                            new ConnectionLogin(settings.logins(), client == null ? null : client.getAddress());
                    channel.pipeline()
                            .addLast(
                                    new ChunkedWriteHandler(),
                                    new Connection(channel, services, limits, login, socket.client()));
                });
        InetSocketAddress address = settings.address();
        try {
            return new KafkaServer(loops, port, port.bind(address));
        } catch (IOException e) {
            var _ = loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
            throw Faults.failed(
                    ErrorCode.PORT_IN_USE,
                    "port/" + address.getPort(),
                    "Cannot listen for Kafka clients on " + Addresses.format(address.getHostString(), address.getPort())
                            + ": " + e.getMessage()
                            + ". Stop the process that uses the port, or set kafka.port (--kafka-port; 0 picks"
                            + " a free port).",
                    e);
        }
    }

    public int port() {
        return number;
    }

    public int connections() {
        return port.connections().size();
    }

    /** Closes all connections. Kafka's clients request metadata from another broker only when they lose this one. */
    public void releaseClients() {
        if (connections() > 0) {
            LOG.warn(
                    "Closing {} Kafka connections, and refusing new ones: this broker leads no shard, and cannot reach"
                            + " the leader of the metadata. Check the other brokers, and the network between them.",
                    connections());
            // A closed group would also close every later connection.
            for (Channel connection : port.connections()) {
                var _ = connection.close();
            }
        }
    }

    @Override
    public void close() {
        port.close();
        loops.shutdownGracefully(0, 2, TimeUnit.SECONDS).awaitUninterruptibly(3, TimeUnit.SECONDS);
    }
}
