package io.millrace.broker.console;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.millrace.broker.forward.ChannelPool;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.tls.PeerTls;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Connections to the brokers of the cluster, this one included, opened when they are needed. Thread safe. */
public final class BrokerChannels implements AutoCloseable {
    /** Maximum size of an answer, which may list tens of thousands of partitions. */
    private static final int MAX_BYTES = 64 << 20;

    /** The bytes of one call that may arrive while its HTTP client takes nothing. */
    private static final int WINDOW_BYTES = 64 << 10;

    private final int self;
    private final InetSocketAddress here;
    private final Supplier<ClusterImage> image;
    private final PeerTls tls;
    private final Map<Way, ManagedChannel> channels = new ConcurrentHashMap<>();

    /** A broker limits the calls of a connection. Streams have their own, so that stalled ones block no other calls. */
    private record Way(InetSocketAddress address, boolean isStream) {}

    /**
     * @param self id of this broker
     * @param here address on which this broker listens
     */
    public BrokerChannels(int self, InetSocketAddress here, Supplier<ClusterImage> image, PeerTls tls) {
        this.self = self;
        this.here = here;
        this.image = image;
        this.tls = tls;
    }

    /** Returns the connection to a broker; null: there is no such broker. */
    @Nullable
    ManagedChannel to(int broker, boolean isStream) {
        BrokerEntry entry = image.get().brokers().get(broker);
        BrokerEntry.Listener client = entry == null ? null : entry.client();
        if (broker == self) {
            return here(isStream);
        }
        return client == null
                ? null
                : channel(broker, InetSocketAddress.createUnresolved(client.host(), client.port()), isStream);
    }

    ManagedChannel here(boolean isStream) {
        return channel(self, here, isStream);
    }

    private ManagedChannel channel(int broker, InetSocketAddress address, boolean isStream) {
        return channels.computeIfAbsent(
                new Way(address, isStream),
                any -> tls.secure(NettyChannelBuilder.forAddress(address.getHostString(), address.getPort()), broker)
                        .userAgent(ChannelPool.USER_AGENT)
                        .maxInboundMessageSize(MAX_BYTES)
                        .flowControlWindow(WINDOW_BYTES)
                        .disableRetry() // it would keep a copy of each request
                        .build());
    }

    @Override
    public void close() {
        channels.values().forEach(ManagedChannel::shutdownNow);
    }
}
