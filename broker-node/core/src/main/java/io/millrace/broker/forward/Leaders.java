package io.millrace.broker.forward;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.Context;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.name.QualifiedName;
import io.millrace.broker.net.WriteBuffers;
import io.millrace.broker.tls.BrokerTls;
import io.millrace.broker.tls.PeerTls;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Finds the leaders of partitions, and connects to them. There are two connections to each other broker, opened when
 * they are needed. One is for reads, so that waiting reads do not block appends. Streams get further connections, since
 * a broker limits the calls of a connection. Forwarded calls are not marked. So a broker with old metadata answers
 * NOT_LEADER, and no request is forwarded twice. Thread safe; callbacks of the calls run on network threads and must
 * not block.
 */
public final class Leaders implements AutoCloseable {
    /** This broker, which answers the request or returns the fault. */
    public static final int HERE = -1;

    /** Maximum number of bytes of one call that the network may deliver before they are requested. */
    private static final int WINDOW_BYTES = 256 << 10;

    private static final int MESSAGE_OVERHEAD_BYTES = 1 << 20;

    /**
     * Connect timeout. Without it, a connection attempt that is lost in a network partition would delay the next one
     * until the partition ends.
     */
    private static final int CONNECT_MILLIS = 1_000;

    private final int self;
    private final Partitions partitions;
    private final int maxMessageBytes;
    private final int maxStreams;
    private final PeerTls tls;
    private final @Nullable EventLoopGroup loops;
    private final Map<Way, Connection> connections = new ConcurrentHashMap<>();

    /** The purpose of a call. */
    enum Use {
        READ,
        WRITE
    }

    private record Way(int broker, Use use, int number) {}

    /** @param streams the number of open calls that {@link #stream} has created */
    private record Connection(BrokerEntry.Listener listener, ManagedChannel channel, AtomicInteger streams) {}

    /** Creates one without TLS. */
    Leaders(int self, Partitions partitions, int maxMessageBytes, int maxCalls) {
        this(self, partitions, maxMessageBytes, maxCalls, BrokerTls.NONE.peers(), null);
    }

    /**
     * @param maxMessageBytes maximum size of the batches in one message
     * @param maxCalls maximum number of calls that the other brokers accept on a connection
     * @param loops the NIO event loops of the connections; null: those of gRPC
     */
    public Leaders(
            int self,
            Partitions partitions,
            int maxMessageBytes,
            int maxCalls,
            PeerTls tls,
            @Nullable EventLoopGroup loops) {
        this.maxStreams = Math.max(1, maxCalls / 2); // the other half is for unary calls
        this.loops = loops;
        this.tls = tls;
        this.self = self;
        this.partitions = partitions;
        this.maxMessageBytes = maxMessageBytes + MESSAGE_OVERHEAD_BYTES;
    }

    /**
     * Returns the other broker that leads a partition, or {@link #HERE}. The latter also applies to a partition that
     * does not exist, or has no known leader.
     */
    public int of(@Nullable UUID topicId, QualifiedName topic, int partition) {
        ClusterImage image = partitions.image();
        Topic found = topicId == null ? image.topic(topic) : image.topic(topic.namespace(), topicId);
        if (found == null || partition < 0 || partition >= found.partitions().size()) {
            return HERE;
        }
        return ofShard(found.partitions().get(partition).shard());
    }

    /** Returns the other broker that leads a shard, or {@link #HERE}, in the same way. */
    int ofShard(int shard) {
        int leader = partitions.leader(shard).broker();
        return leader == LeaderTable.UNKNOWN || leader == self || listener(leader) == null ? HERE : leader;
    }

    /**
     * Returns the other broker that coordinates a group, or {@link #HERE}, also if no coordinator is known. @throws
     * FaultException SHARD_UNAVAILABLE
     */
    int ofGroup(QualifiedName group) {
        return ofShard(partitions.home(group));
    }

    /** Returns the other brokers that lead shards. */
    SortedSet<Integer> others() {
        SortedSet<Integer> others = new TreeSet<>();
        partitions.image().shards().keySet().forEach(shard -> others.add(ofShard(shard)));
        others.remove(HERE);
        return others;
    }

    private BrokerEntry.@Nullable Listener listener(int broker) {
        BrokerEntry entry = partitions.image().brokers().get(broker);
        return entry == null ? null : entry.client();
    }

    /**
     * Creates an independent call: it does not end with the call that is served on this thread. @throws FaultException
     * SHARD_UNAVAILABLE
     */
    <Q, A> ClientCall<Q, A> call(int broker, Use use, MethodDescriptor<Q, A> method, CallOptions options) {
        return newCall(connection(new Way(broker, use, 0)).channel(), method, options);
    }

    /**
     * Creates a call that stays open as long as a client does, on the first connection with room. The caller has to start
     * it. @throws FaultException SHARD_UNAVAILABLE
     */
    <Q, A> ClientCall<Q, A> stream(int broker, MethodDescriptor<Q, A> method, CallOptions options) {
        for (int number = 0; ; number++) {
            Connection connection = connection(new Way(broker, Use.WRITE, number));
            AtomicInteger streams = connection.streams();
            if (streams.getAndUpdate(open -> Math.min(maxStreams, open + 1)) < maxStreams) {
                return counted(newCall(connection.channel(), method, options), streams);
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

    private static <Q, A> ClientCall<Q, A> newCall(
            ManagedChannel channel, MethodDescriptor<Q, A> method, CallOptions options) {
        if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
            channel.resetConnectBackoff();
        }
        Context served = Context.ROOT.attach();
        try {
            return channel.newCall(method, options);
        } finally {
            Context.ROOT.detach(served);
        }
    }

    private Connection connection(Way way) {
        int broker = way.broker();
        BrokerEntry.Listener listener = listener(broker);
        if (listener == null) {
            throw Fault.of(
                            ErrorCode.SHARD_UNAVAILABLE,
                            "broker/" + broker,
                            "It is not known where broker " + broker + " is. Try again.")
                    .asException();
        }
        return connections.compute(way, (any, present) -> {
            if (present != null && present.listener().equals(listener)) {
                return present;
            }
            if (present != null) {
                present.channel().shutdown();
            }
            return new Connection(listener, dial(broker, listener), new AtomicInteger());
        });
    }

    private ManagedChannel dial(int broker, BrokerEntry.Listener listener) {
        NettyChannelBuilder builder = NettyChannelBuilder.forAddress(listener.host(), listener.port());
        if (loops != null) {
            builder.eventLoopGroup(loops).channelType(NioSocketChannel.class);
        }
        return tls.secure(builder, broker)
                .directExecutor()
                .disableRetry()
                .flowControlWindow(WINDOW_BYTES)
                .maxInboundMessageSize(maxMessageBytes)
                .withOption(ChannelOption.WRITE_BUFFER_WATER_MARK, WriteBuffers.BULK)
                .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_MILLIS)
                // Detects a leader that is frozen or cut off. If there is a peer stream to it, silent() is called
                // sooner.
                .keepAliveTime(10, TimeUnit.SECONDS)
                .keepAliveTimeout(5, TimeUnit.SECONDS)
                .build();
    }

    /**
     * Closes the connections to a broker that does not respond. Calls to it fail now, and the next one opens another
     * connection.
     */
    public void silent(int broker) {
        for (Way way : List.copyOf(connections.keySet())) {
            Connection gone = way.broker() == broker ? connections.remove(way) : null;
            if (gone != null) {
                gone.channel().shutdownNow();
            }
        }
    }

    /** Closes all connections. */
    @Override
    public void close() {
        connections.values().forEach(one -> one.channel().shutdownNow());
    }
}
