package io.millrace.broker.forward;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.millrace.broker.cluster.Address;
import io.millrace.broker.tls.PeerTls;
import io.millrace.protocol.Faults;
import io.netty.channel.ChannelOption;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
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

    private static final int READ_CONNECTION = -1;
    private static final int GRANTED_READ_CONNECTION = -2;

    /** The grants of its calls limit the memory of that connection, so its window must limit nothing. */
    private static final int GRANTED_WINDOW_BYTES = 1 << 30;

    private final IntFunction<@Nullable Address> addresses;
    private final PeerTls tls;
    private final UnaryOperator<NettyChannelBuilder> options;
    private final Map<Key, Connection> connections = new ConcurrentHashMap<>();

    private record Key(int broker, int number) {}

    /** @param streams the number of open calls that {@link #newStream} has created */
    private record Connection(Address address, ManagedChannel channel, AtomicInteger streams) {}

    /** @param addresses returns the address of a broker; null: it is unknown */
    public ChannelPool(
            IntFunction<@Nullable Address> addresses, PeerTls tls, UnaryOperator<NettyChannelBuilder> options) {
        this.addresses = addresses;
        this.tls = tls;
        this.options = options;
    }

    /**
     * Returns the main connection to a broker.
     *
     * @throws io.millrace.error.FaultException SHARD_UNAVAILABLE if its address is unknown, as in all methods here
     */
    public Channel channel(int broker) {
        return connection(broker, 0).channel();
    }

    /** Returns a separate connection for fetches, so that waiting reads do not block appends. */
    Channel readChannel(int broker, boolean hasGrant) {
        return connection(broker, hasGrant ? GRANTED_READ_CONNECTION : READ_CONNECTION)
                .channel();
    }

    /** Creates a long-lived call on the first connection with fewer than {@code maxStreams}. The caller has to start it. */
    <Q, A> ClientCall<Q, A> newStream(
            int broker, MethodDescriptor<Q, A> method, CallOptions callOptions, int maxStreams) {
        for (int number = 0; ; number++) {
            Connection connection = connection(broker, number);
            AtomicInteger streams = connection.streams();
            if (streams.getAndUpdate(open -> Math.min(maxStreams, open + 1)) < maxStreams) {
                return counted(connection.channel().newCall(method, callOptions), streams);
            }
        }
    }

    private static <Q, A> ClientCall<Q, A> counted(ClientCall<Q, A> call, AtomicInteger streams) {
        return new SimpleForwardingClientCall<>(call) {
            @Override
            public void start(Listener<A> listener, Metadata headers) {
                super.start(
                        new SimpleForwardingClientCallListener<>(listener) {
                            @Override
                            public void onClose(Status status, Metadata trailers) {
                                streams.decrementAndGet();
                                super.onClose(status, trailers);
                            }
                        },
                        headers);
            }
        };
    }

    private Connection connection(int broker, int number) {
        Address address = addresses.apply(broker);
        if (address == null) {
            throw Faults.unavailable(
                    "broker/" + broker, "The address of broker " + broker + " is not known yet. Try again.");
        }
        Key key = new Key(broker, number);
        Connection connection = connections.get(key);
        if (connection == null || !connection.address().equals(address)) {
            closeIf((other, open) -> !open.address().equals(addresses.apply(other.broker()))); // moved or removed
            connection = connections.computeIfAbsent(key, any -> {
                NettyChannelBuilder channel = builder(broker, address);
                if (number == GRANTED_READ_CONNECTION) {
                    channel.flowControlWindow(GRANTED_WINDOW_BYTES);
                }
                return new Connection(address, channel.build(), new AtomicInteger());
            });
        }
        if (connection.channel().getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
            connection.channel().resetConnectBackoff(); // the backoff grows to minutes
        }
        return connection;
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
