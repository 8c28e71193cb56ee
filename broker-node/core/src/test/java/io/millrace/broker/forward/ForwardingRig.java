package io.millrace.broker.forward;

import com.google.common.reflect.Reflection;
import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.netty.NettyServerBuilder;
import io.millrace.broker.cluster.Address;
import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.cluster.SilentBrokers;
import io.millrace.broker.leader.PeerTransport;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.KeyRange;
import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicSet;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.routing.Routes;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.tls.BrokerTls;
import io.millrace.replication.Leadership;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Broker 1 of three, which has no replicas. Each broker leads the shard with its number, and the topic has one partition in
 * each shard. Broker 2 serves the given service. Broker 3 is frozen: its port accepts connections, and never responds.
 */
public final class ForwardingRig implements AutoCloseable {
    private static final List<Integer> IDS = List.of(1, 2, 3);
    private static final Leadership LEADING = new Leadership(1, Leadership.Role.LEADING, null);

    public static final Topic TOPIC = new Topic(
            new UUID(1, 1),
            Namespace.DEFAULT,
            "jobs",
            Topic.State.LIVE,
            Placement.RANGES,
            1,
            IDS.stream()
                    .map(shard -> new Topic.Partition(
                            KeyRange.divide(3).get(shard - 1), List.of(), List.of(new Topic.Link(shard, 0, 0))))
                    .toList(),
            Map.of(),
            Map.of(),
            List.of(),
            Map.of("q", new QueueEntry(new UUID(2, 2), "q", QueueEntry.State.LIVE, true, QueueEntry.Settings.DEFAULT)));

    public final LeaderTable leaders = new LeaderTable();
    public final SilentBrokers silent = new SilentBrokers(Runnable::run);
    public final Partitions partitions;
    public final Router router;
    public final Forwarding forwarding;

    /** The headers of the calls that broker 2 has received. */
    public final List<Metadata> headers = new CopyOnWriteArrayList<>();

    /** The only thread for calls. */
    public final ExecutorService pool = Executors.newSingleThreadExecutor();

    private final Server healthy;
    private final ServerSocket frozen;

    public ForwardingRig(BindableService service) throws IOException {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        healthy = NettyServerBuilder.forAddress(new InetSocketAddress(loopback, 0))
                .addService(service)
                .intercept(new ServerInterceptor() {
                    @Override
                    public <Q, A> ServerCall.Listener<Q> interceptCall(
                            ServerCall<Q, A> call, Metadata received, ServerCallHandler<Q, A> next) {
                        headers.add(received);
                        return next.startCall(call, received);
                    }
                })
                .build()
                .start();
        frozen = new ServerSocket(0, 50, loopback);
        List<Address> addresses = IDS.stream()
                .map(id -> new Address(loopback.getHostAddress(), id == 2 ? healthy.getPort() : frozen.getLocalPort()))
                .toList();
        ClusterImage image = image(addresses);
        IDS.forEach(id -> leaders.announced(id, 1, id));
        partitions = new Partitions(
                () -> image,
                shard -> null,
                Routes.inCluster(
                        1, shard -> shard == 1 ? LEADING : null, leaders, () -> image, () -> true, () -> false));
        PeerTransport unused = Reflection.newProxy(PeerTransport.class, (proxy, method, arguments) -> {
            throw new AssertionError("Forwarded calls use the client ports");
        });
        router = Router.inCluster(1, leaders, unused, id -> true, () -> image, System::nanoTime);
        ChannelPool channels = new ChannelPool(
                id -> addresses.get(id - 1),
                BrokerTls.NONE.peers(),
                256,
                channel -> channel.directExecutor().disableRetry());
        silent.listen(channels::disconnect);
        forwarding = new Forwarding(router, partitions, channels, silent, Context.ROOT, pool);
    }

    private static ClusterImage image(List<Address> addresses) {
        TreeMap<Integer, BrokerEntry> brokers = new TreeMap<>();
        TreeMap<Integer, ShardEntry> shards = new TreeMap<>();
        for (int id : IDS) {
            Address address = addresses.get(id - 1);
            brokers.put(id, BrokerEntry.of(id, 1, "", address.host(), address.port(), null));
            shards.put(id, new ShardEntry(id, ShardEntry.Kind.DATA, List.of(id)));
        }
        ClusterImage empty = ClusterImage.EMPTY;
        return new ClusterImage(
                null,
                1,
                brokers,
                shards,
                TopicSet.of(List.of(TOPIC)),
                IDS,
                0,
                Formats.NEWEST,
                empty.access(),
                empty.namespaces(),
                empty.layout(),
                empty.quotas(),
                empty.backups(),
                empty.links(),
                0);
    }

    /** Returns a deadline that no passing test reaches. */
    public long deadline() {
        return router.deadline(Duration.ofMinutes(10));
    }

    @Override
    public void close() throws IOException {
        forwarding.close();
        pool.shutdownNow();
        healthy.shutdownNow();
        frozen.close();
    }
}
