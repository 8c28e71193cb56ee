package io.millrace.broker.console;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.millrace.broker.forward.ChannelPool;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.tls.PeerTls;
import io.millrace.protocol.GrowingChannel;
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
    private final int maxCalls;
    private final Map<InetSocketAddress, GrowingChannel> channels = new ConcurrentHashMap<>();

    /**
     * @param self id of this broker
     * @param here address on which this broker listens
     * @param maxCalls the number of calls that a broker accepts on one connection
     */
    public BrokerChannels(int self, InetSocketAddress here, Supplier<ClusterImage> image, PeerTls tls, int maxCalls) {
        this.self = self;
        this.here = here;
        this.image = image;
        this.tls = tls;
        this.maxCalls = maxCalls;
    }

    /** Returns the connection to a broker; null: there is no such broker. */
    @Nullable
    Channel to(int broker) {
        BrokerEntry entry = image.get().brokers().get(broker);
        BrokerEntry.Listener client = entry == null ? null : entry.client();
        if (broker == self) {
            return here();
        }
        return client == null
                ? null
                : channel(broker, InetSocketAddress.createUnresolved(client.host(), client.port()));
    }

    Channel here() {
        return channel(self, here);
    }

    private Channel channel(int broker, InetSocketAddress address) {
        return channels.computeIfAbsent(
                address, any -> new GrowingChannel(() -> dial(broker, address), () -> maxCalls));
    }

    private ManagedChannel dial(int broker, InetSocketAddress address) {
        return tls.secure(NettyChannelBuilder.forAddress(address.getHostString(), address.getPort()), broker)
                .userAgent(ChannelPool.USER_AGENT)
                .maxInboundMessageSize(MAX_BYTES)
                .flowControlWindow(WINDOW_BYTES)
                .disableRetry() // it would keep a copy of each request
                .build();
    }

    @Override
    public void close() {
        channels.values().forEach(GrowingChannel::shutdownNow);
    }
}
