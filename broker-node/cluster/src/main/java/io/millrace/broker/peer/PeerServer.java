package io.millrace.broker.peer;

import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.millrace.broker.cluster.Member;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.tls.PeerTls;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import io.millrace.text.Addresses;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The server for the other brokers. It answers Hello from the start, and all other calls after {@link #serve}. Thread
 * safe.
 */
public final class PeerServer implements Introduction, AutoCloseable {
    /** Version of the protocol between brokers. */
    static final int PROTOCOL = 1;

    /** The largest request is an import of a reassignment: some small extents, and then the largest one. */
    private static final int MAX_MESSAGE_BYTES = BrokerConfig.Limits.LARGEST_BATCH_BYTES + (8 << 20);

    /** Commands that wait for one shard hold no threads, and must leave room for the calls to other shards. */
    static final int MAX_CALLS_PER_CONNECTION = 1_024;

    private final PeerErrors errors;
    private final MetadataWatchers watchers;
    private final Callers callers;
    private volatile Member self;
    private volatile @Nullable LocalMember calls;
    private @Nullable Server server;

    private PeerServer(Member self, LongSupplier nanos, Executor executor) {
        this.self = self;
        this.callers = new Callers(this::self, nanos);
        this.errors = new PeerErrors(self.peer().broker());
        this.watchers = new MetadataWatchers(this::leadersImage, executor, errors, nanos::getAsLong);
    }

    /**
     * Starts the server, which listens on return.
     *
     * @param executor runs calls, which may block
     * @throws FaultException PORT_IN_USE
     */
    public static PeerServer start(String host, Member self, PeerTls tls, LongSupplier nanos, Executor executor) {
        PeerServer peers = new PeerServer(self, nanos, executor);
        InetSocketAddress address = new InetSocketAddress(host, self.peer().clusterPort());
        Server built = NettyServerBuilder.forAddress(address, tls.server())
                .executor(executor)
                .maxInboundMessageSize(MAX_MESSAGE_BYTES)
                .maxConcurrentCallsPerConnection(MAX_CALLS_PER_CONNECTION)
                .permitKeepAliveTime(1, TimeUnit.SECONDS)
                .permitKeepAliveWithoutCalls(true)
                .intercept(new PeerGate(peers.errors, () -> peers.self, () -> peers.calls))
                .intercept(peers.callers)
                .intercept(new CallerCertificate(tls))
                .addService(new PeerService(
                                () -> peers.self, () -> peers.calls, peers.watchers, peers.errors, executor, nanos)
                        .definition())
                .build();
        try {
            built.start();
        } catch (IOException e) {
            throw Faults.failed(
                    ErrorCode.PORT_IN_USE,
                    "port/" + address.getPort(),
                    "Cannot listen on " + Addresses.format(address.getHostString(), address.getPort())
                            + " for other brokers: " + e.getMessage()
                            + ". Stop the process that uses the port, or set cluster.port.",
                    e);
        }
        peers.server = built;
        return peers;
    }

    static Fault otherProtocol(int protocol) {
        return Fault.of(
                ErrorCode.UNSUPPORTED_VERSION,
                "",
                "The other broker uses inter-broker protocol version " + protocol + ", but this one uses version "
                        + PROTOCOL + ". Run only adjacent releases in one cluster.");
    }

    private ClusterImage leadersImage() {
        LocalMember open = calls;
        if (open == null) {
            throw Faults.unavailable("shard/0", "The broker is starting. Try again.");
        }
        return open.leadersImage();
    }

    @Override
    public void introduce(Member member) {
        self = member;
    }

    @Override
    public Member self() {
        return self;
    }

    @Override
    public Callers callers() {
        return callers;
    }

    /** Answers all calls from now on. */
    public void serve(LocalMember answers) {
        calls = answers;
    }

    /** Notifies the followers that the metadata or its leader changed. Does not block. */
    public void metadataChanged() {
        watchers.changed();
    }

    /** As {@link MetadataWatchers#shown}. */
    public CompletableFuture<Boolean> shown(long version, long term, Supplier<Set<Integer>> connected) {
        return watchers.shown(version, term, connected);
    }

    @Override
    public void close() {
        Server started = server;
        if (started == null) {
            return;
        }
        started.shutdownNow();
        try {
            started.awaitTermination(5, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
