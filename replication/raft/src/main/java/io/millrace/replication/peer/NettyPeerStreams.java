package io.millrace.replication.peer;

import io.millrace.replication.net.HostNames;
import io.millrace.replication.peer.frame.ReceiveBudget;
import io.millrace.replication.peer.greeting.HelloRefusal;
import io.millrace.replication.peer.greeting.PeerAddress;
import io.millrace.replication.peer.payload.PayloadId;
import io.millrace.replication.peer.payload.PeerListener;
import io.millrace.replication.peer.payload.ReceivedPayload;
import io.millrace.replication.peer.payload.ShardLeader;
import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Peer streams over TCP. {@link PeerLimits} limits their memory. Each broker opens one connection to each peer
 * ({@link PeerLink}) for its own pushes, pulls and announcements, and accepts one from each ({@link Acceptor}).
 */
public final class NettyPeerStreams implements PeerStreams {
    private static final Logger log = LoggerFactory.getLogger(NettyPeerStreams.class);

    private static final int READERS = 2;

    private static final int IDLE_SECONDS = 30;
    /** Time limits of the steps of {@link #close()}, which may take two seconds in total. */
    private static final int LINKS_MILLIS = 500;

    private static final int LOOPS_MILLIS = 1_000;
    private static final int THREADS_MILLIS = 300;

    private final PeerConfig config;
    private final PeerListener listener;
    private final EventLoopGroup loops;
    private final ExecutorService readers;
    private final HostNames names;
    private final ReceiveBudget pulled;
    private final Acceptor acceptor;
    private final Map<Integer, PeerCounters> counters = new ConcurrentHashMap<>();
    private final Map<Integer, ShardLeader> announced = new ConcurrentHashMap<>();
    /** Changed under this object's lock; any thread may read it. */
    private volatile Map<Integer, PeerLink> links = Map.of();

    private volatile boolean isIdle;
    private boolean closed;
    private volatile @Nullable Channel server;
    private int port;

    private NettyPeerStreams(PeerConfig config, PeerListener listener) {
        this.config = config;
        this.listener = new GuardedListener(listener);
        this.loops = new MultiThreadIoEventLoopGroup(
                config.limits().threads(), new DefaultThreadFactory(name("peers"), true), NioIoHandler.newFactory());
        this.readers = threads("peer-answers", READERS);
        this.names = new HostNames(name("peer-names"));
        this.pulled = new ReceiveBudget(config.limits().pulledBytes());
        this.acceptor = new Acceptor(config, this.listener, readers, this::counters, this::pingMillis);
    }

    private String name(String what) {
        return what + "-b" + config.brokerId();
    }

    private ExecutorService threads(String what, int count) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                count,
                count,
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                new DefaultThreadFactory(name(what), true));
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    /**
     * Listens for peers. It does not connect to any yet.
     *
     * @throws IOException if the port is not available
     */
    public static NettyPeerStreams start(PeerConfig config, PeerListener listener) throws IOException {
        NettyPeerStreams streams = new NettyPeerStreams(config, listener);
        try {
            streams.listen();
            return streams;
        } catch (IOException | RuntimeException e) {
            streams.close();
            throw e;
        }
    }

    private void listen() throws IOException {
        Channel listening = Sockets.listen(config, loops, acceptor);
        server = listening;
        port = ((InetSocketAddress) listening.localAddress()).getPort();
    }

    /** Returns the port on which this broker listens for peers. */
    public int port() {
        return port;
    }

    /** Sets the peers to which streams are kept open. Streams to other peers, or to other addresses, are closed. */
    public synchronized void connectTo(Map<Integer, PeerAddress> peers) {
        if (peers.containsKey(config.brokerId())) {
            throw new IllegalArgumentException("broker " + config.brokerId() + " cannot be its own peer");
        }
        if (closed) {
            return;
        }
        acceptor.know(peers);
        Map<Integer, PeerLink> wanted = new HashMap<>();
        peers.forEach((broker, address) -> {
            PeerLink present = links.get(broker);
            boolean stays = present != null && present.address().equals(address);
            wanted.put(broker, stays ? present : link(broker, address));
        });
        Map<Integer, PeerLink> before = links;
        links = Map.copyOf(wanted);
        before.forEach((broker, link) -> {
            if (wanted.get(broker) != link) {
                link.leave();
            }
        });
        wanted.forEach((broker, link) -> {
            if (before.get(broker) != link) {
                link.start();
            }
        });
    }

    /** Refuses the streams of brokers that were removed from the cluster, and ends those that are open. */
    public void refuse(Set<Integer> removed) {
        acceptor.refuse(removed);
    }

    /** Sets whether this broker is idle. With many peers it then sends fewer pings, and they detect its silence later. */
    public void setIdle(boolean idle) {
        isIdle = idle;
    }

    private int pingMillis() {
        return isIdle ? config.times().idlePing(links.size()) : config.times().ping();
    }

    private PeerLink link(int broker, PeerAddress address) {
        return new PeerLink(
                config,
                broker,
                address,
                listener,
                counters(broker),
                names,
                announced::values,
                this::pingMillis,
                pulled,
                loops.next());
    }

    private PeerCounters counters(int broker) {
        return counters.computeIfAbsent(broker, id -> new PeerCounters());
    }

    @Override
    public void push(int broker, PayloadId id, int length, int crc) {
        if (length < 1 || length > config.limits().payloadBytes()) {
            throw new IllegalArgumentException("payload " + id + " has an invalid size of " + length + " bytes");
        }
        PeerLink link = links.get(broker);
        if (link != null) {
            link.push(id, length, crc);
        }
    }

    @Override
    public CompletableFuture<@Nullable ReceivedPayload> pull(int broker, PayloadId id, int crc, long timeoutNanos) {
        CompletableFuture<@Nullable ReceivedPayload> future = new CompletableFuture<>();
        PeerLink link = links.get(broker);
        if (link == null) {
            future.completeExceptionally(new IOException("broker " + broker + " is not a known peer"));
        } else {
            link.pull(id, crc, timeoutNanos, future);
        }
        return future;
    }

    @Override
    public void announce(ShardLeader leader) {
        if (leader.broker() != config.brokerId()) {
            throw new IllegalArgumentException(
                    "broker " + config.brokerId() + " cannot announce the leadership of another broker: " + leader);
        }
        announced.merge(leader.shard(), leader, (before, now) -> now.term() < before.term() ? before : now);
        links.values().forEach(link -> link.announce(() -> announced.get(leader.shard())));
    }

    @Override
    public void retract(int shard) {
        announced.remove(shard);
    }

    /**
     * Notifies all connected peers that this broker's disk is full. Repeat the call while this is the case, because
     * there is no message that revokes it.
     */
    public void sayFull() {
        links.values().forEach(PeerLink::sayFull);
    }

    /** Sends this broker's clocks to the connected peers, in milliseconds since the epoch, but no more often than pings. */
    public void sayTime(long wallMillis, long steadyMillis) {
        links.values().forEach(link -> link.sayTime(wallMillis, steadyMillis));
    }

    @Override
    public long pushProgress(int broker) {
        PeerCounters known = counters.get(broker);
        return known == null ? 0 : known.pushPieces.sum();
    }

    @Override
    public Set<Integer> connected() {
        return links.entrySet().stream()
                .filter(link -> link.getValue().up())
                .map(Map.Entry::getKey)
                .collect(Collectors.toUnmodifiableSet());
    }

    @Override
    public boolean isConnected(int broker) {
        PeerLink link = links.get(broker);
        return link != null && link.up();
    }

    /** Returns the status of the streams to the configured peers, by broker id. */
    public Map<Integer, PeerStatus> peers() {
        Map<Integer, PeerStatus> all = new TreeMap<>();
        links.forEach((broker, link) -> all.put(broker, link.status()));
        return all;
    }

    /** Returns the number of greetings that this broker rejected, by reason. */
    public Map<HelloRefusal, Long> refusals() {
        return acceptor.refusals();
    }

    /** Returns the traffic with each current or former peer, by broker id. */
    public Map<Integer, PeerStats> stats() {
        Map<Integer, PeerStats> all = new TreeMap<>();
        counters.forEach((broker, counted) -> all.put(broker, counted.stats()));
        return all;
    }

    /** Returns the bytes of payloads, pushed and pulled, that were received and that the listener has not closed. */
    public long heldBytes() {
        return acceptor.heldBytes() + pulled.taken();
    }

    /**
     * Closes all streams, in at most two seconds. Payloads that the listener holds remain valid until it closes them.
     */
    @Override
    public void close() {
        Map<Integer, PeerLink> last;
        synchronized (this) {
            if (closed) {
                return;
            }
            closed = true;
            last = links;
            links = Map.of();
        }
        // Closed first, because a restart of this broker needs the port.
        Channel listening = server;
        if (listening != null) {
            listening.close().awaitUninterruptibly(THREADS_MILLIS);
        }
        try {
            CompletableFuture.allOf(last.values().stream().map(PeerLink::close).toArray(CompletableFuture[]::new))
                    .get(LINKS_MILLIS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException | RejectedExecutionException e) {
            log.warn("Timed out closing the replication connections", e);
        }
        readers.shutdownNow();
        names.close();
        loops.shutdownGracefully(0, LOOPS_MILLIS, TimeUnit.MILLISECONDS)
                .awaitUninterruptibly(LOOPS_MILLIS + THREADS_MILLIS);
        awaitReaders();
    }

    private void awaitReaders() {
        try {
            if (!readers.awaitTermination(THREADS_MILLIS / 2, TimeUnit.MILLISECONDS)) {
                log.warn("A payload read for another broker is still running at shutdown");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
