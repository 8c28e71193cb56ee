package io.millrace.broker.forward;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.millrace.broker.cluster.Address;
import io.millrace.broker.tls.PeerTls;
import io.millrace.protocol.Faults;
import io.millrace.protocol.GrowingChannel;
import io.netty.channel.ChannelOption;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The gRPC connections to one port of the other brokers. A connection is opened when it is needed, and replaced when its
 * broker has another address. Thread safe.
 */
public final class ChannelPool implements AutoCloseable {
    /** Distinguishes the connections of brokers from those of clients. */
    public static final String USER_AGENT = "millrace-broker";

    /** Without this timeout, a connection attempt that is lost in a network partition would delay the next one until the partition ends. */
    private static final int CONNECT_TIMEOUT_MILLIS = 1_000;

    /** The grants of its calls limit the memory of that connection, so its window must limit nothing. */
    private static final int GRANTED_WINDOW_BYTES = 1 << 30;

    private final IntFunction<@Nullable Address> addresses;
    private final PeerTls tls;
    private final int maxCalls;
    private final UnaryOperator<NettyChannelBuilder> options;
    private final Map<Key, Connection> connections = new ConcurrentHashMap<>();

    /** Fetches have their own connections, so that their large answers do not delay appends. */
    private enum Purpose {
        MAIN,
        READ,
        GRANTED_READ
    }

    private record Key(int broker, Purpose purpose) {}

    private record Connection(Address address, GrowingChannel channel) {}

    /**
     * @param addresses returns the address of a broker; null: it is unknown
     * @param maxCalls the number of calls that a broker accepts on one connection
     */
    public ChannelPool(
            IntFunction<@Nullable Address> addresses,
            PeerTls tls,
            int maxCalls,
            UnaryOperator<NettyChannelBuilder> options) {
        this.addresses = addresses;
        this.tls = tls;
        this.maxCalls = maxCalls;
        this.options = options;
    }

    /**
     * Returns the channel to a broker. The caller has to start each call that it creates.
     *
     * @throws io.millrace.error.FaultException SHARD_UNAVAILABLE if its address is unknown, as in all methods here
     */
    public GrowingChannel channel(int broker) {
        return channel(broker, Purpose.MAIN);
    }

    Channel readChannel(int broker, boolean hasGrant) {
        return channel(broker, hasGrant ? Purpose.GRANTED_READ : Purpose.READ);
    }

    private GrowingChannel channel(int broker, Purpose purpose) {
        Address address = addresses.apply(broker);
        if (address == null) {
            throw Faults.unavailable(
                    "broker/" + broker, "The address of broker " + broker + " is not known yet. Try again.");
        }
        Key key = new Key(broker, purpose);
        Connection connection = connections.get(key);
        if (connection == null || !connection.address().equals(address)) {
            closeIf((other, open) -> !open.address().equals(addresses.apply(other.broker()))); // moved or removed
            connection = connections.computeIfAbsent(key, any -> {
                NettyChannelBuilder channel = builder(broker, address);
                if (purpose == Purpose.GRANTED_READ) {
                    channel.flowControlWindow(GRANTED_WINDOW_BYTES);
                }
                return new Connection(address, new GrowingChannel(channel::build, () -> maxCalls));
            });
        }
        return connection.channel();
    }

    /** Opens a connection outside the pool. The caller has to shut it down. */
    public ManagedChannel open(int broker, Address address) {
        return builder(broker, address).build();
    }

    private NettyChannelBuilder builder(int broker, Address address) {
        return options.apply(tls.secure(NettyChannelBuilder.forAddress(address.host(), address.port()), broker))
                .userAgent(USER_AGENT)
                .intercept(new ShutdownGuard())
                .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
                // Detects an unresponsive broker. If there is a replication stream to it, disconnect() is called
                // sooner.
                .keepAliveTime(10, TimeUnit.SECONDS)
                .keepAliveTimeout(5, TimeUnit.SECONDS);
    }

    /** Closes the connections to an unresponsive broker. Its calls fail now, and the next call connects again. */
    public void disconnect(int broker) {
        closeIf((key, connection) -> key.broker() == broker);
    }

    private void closeIf(BiPredicate<Key, Connection> condition) {
        connections.forEach((key, connection) -> {
            if (condition.test(key, connection) && connections.remove(key, connection)) {
                connection.channel().shutdownNow();
            }
        });
    }

    @Override
    public void close() {
        connections.values().forEach(connection -> connection.channel().shutdownNow());
    }
}
