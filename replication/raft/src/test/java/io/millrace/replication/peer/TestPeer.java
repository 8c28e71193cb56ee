package io.millrace.replication.peer;

import static org.awaitility.Awaitility.await;

import io.millrace.replication.net.Wire;
import io.millrace.replication.peer.greeting.PeerAddress;
import io.millrace.replication.peer.payload.LentPayload;
import io.millrace.replication.peer.payload.PayloadId;
import io.millrace.replication.peer.payload.PeerListener;
import io.millrace.replication.peer.payload.ReceivedPayload;
import io.millrace.replication.peer.payload.ShardLeader;
import io.millrace.testing.FreePorts;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** A broker of a test: payloads in memory, and all that its streams told it. */
public final class TestPeer implements PeerListener, AutoCloseable {
    public static final UUID CLUSTER = new UUID(1, 2);
    public static final String HOST = "127.0.0.1";

    /** Nothing is hurried: a busy machine is no silent one. */
    public static final PeerTimes TIMES = new PeerTimes(5_000, 3_000, 100, 3_000, 20, 200);

    final int id;
    final Map<PayloadId, byte[]> payloads = new ConcurrentHashMap<>();
    final List<PayloadId> arrivals = new CopyOnWriteArrayList<>();
    public final Map<PayloadId, byte[]> received = new ConcurrentHashMap<>();
    final List<PayloadId> damaged = new CopyOnWriteArrayList<>();
    final List<ReceivedPayload> held = new CopyOnWriteArrayList<>();
    final List<ShardLeader> leaders = new CopyOnWriteArrayList<>();
    /** "connected 2", "disconnected 2", "refused 2", "full 2", in order. */
    public final List<String> events = new CopyOnWriteArrayList<>();

    /** Pushes are held open instead of taken. */
    final AtomicBoolean hold = new AtomicBoolean();

    /** Payloads are lent, in two parts, instead of copied. */
    volatile boolean lends;

    /** Not given back yet. */
    final AtomicInteger lent = new AtomicInteger();

    volatile @Nullable CountDownLatch copyGate;
    public final NettyPeerStreams streams;

    public TestPeer(int id) throws IOException {
        this(id, 1, PeerLimits.standard(), TIMES, 0);
    }

    public TestPeer(int id, int incarnation, PeerLimits limits, PeerTimes times, int port) throws IOException {
        this.id = id;
        this.streams = NettyPeerStreams.start(
                new PeerConfig(CLUSTER, id, incarnation, HOST, port, limits, times, Wire.PLAIN), this);
    }

    /**
     * A port to which a broker can come back: it lies below those that a system gives to connections, of which a try to
     * connect to it could otherwise take it.
     */
    static int steadyPort() {
        return FreePorts.take(1).get(0);
    }

    PeerAddress address() {
        return at(streams.port());
    }

    public static PeerAddress at(int port) {
        return new PeerAddress(HOST, port, PeerAddress.ANY_INCARNATION);
    }

    public void connectTo(TestPeer... others) {
        Map<Integer, PeerAddress> peers = new HashMap<>();
        for (TestPeer other : others) {
            peers.put(other.id, other.address());
        }
        streams.connectTo(peers);
    }

    /** Waits for the listener's event, which comes after the streams report the connection. */
    public void awaitConnected(int broker) {
        await("the connection to broker " + broker).until(() -> {
            List<String> seen = List.copyOf(events);
            return seen.lastIndexOf("connected " + broker) > seen.lastIndexOf("disconnected " + broker)
                    && streams.connected().contains(broker);
        });
    }

    /** Makes a payload of this broker. */
    PayloadId add(int shard, long index, int length, long seed) {
        byte[] bytes = new byte[length];
        new Random(seed ^ index ^ ((long) shard << 32)).nextBytes(bytes);
        PayloadId payload = new PayloadId(shard, 1, index);
        payloads.put(payload, bytes);
        return payload;
    }

    void push(int broker, PayloadId payload) {
        byte[] bytes = bytes(payload);
        streams.push(broker, payload, bytes.length, crc(bytes));
    }

    static int crc(byte[] bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes);
        return (int) crc.getValue();
    }

    /** A payload of this broker. */
    byte[] bytes(PayloadId payload) {
        byte[] bytes = payloads.get(payload);
        if (bytes == null) {
            throw new IllegalArgumentException("no payload " + payload);
        }
        return bytes;
    }

    public PeerStatus status(int broker) {
        PeerStatus status = streams.peers().get(broker);
        if (status == null) {
            throw new IllegalArgumentException("no peer " + broker);
        }
        return status;
    }

    PeerStats stats(int broker) {
        PeerStats stats = streams.stats().get(broker);
        return stats == null ? new PeerCounters().stats() : stats;
    }

    static byte[] take(ReceivedPayload payload) {
        try (payload) {
            ByteBuffer view = payload.bytes();
            byte[] bytes = new byte[view.remaining()];
            view.get(bytes);
            return bytes;
        }
    }

    void releaseHeld() {
        hold.set(false);
        for (ReceivedPayload payload : held) {
            received.put(payload.id(), take(payload));
            arrivals.add(payload.id());
        }
        held.clear();
    }

    @Override
    public void pushed(int fromBroker, ReceivedPayload payload) {
        if (hold.get()) {
            held.add(payload);
        } else {
            PayloadId payloadId = payload.id();
            received.put(payloadId, take(payload));
            arrivals.add(payloadId);
        }
    }

    /** What is given back is overwritten, as the log would. */
    @Override
    public @Nullable LentPayload lend(PayloadId payload, int length) {
        byte[] bytes = payloads.get(payload);
        if (!lends || bytes == null || bytes.length != length) {
            return null;
        }
        ByteBuffer memory = ByteBuffer.allocateDirect(length).put(bytes).flip();
        lent.incrementAndGet();
        return new LentPayload(
                List.of(memory.slice(0, length / 3), memory.slice(length / 3, length - length / 3)), () -> {
                    for (int i = 0; i < length; i++) {
                        memory.put(i, (byte) ~bytes[i]);
                    }
                    lent.decrementAndGet();
                });
    }

    @Override
    public boolean copy(PayloadId payload, ByteBuffer target) {
        CountDownLatch gate = copyGate;
        if (gate != null) {
            try {
                gate.await();
            } catch (InterruptedException e) {
                return false;
            }
        }
        byte[] bytes = payloads.get(payload);
        if (bytes == null || bytes.length != target.remaining()) {
            return false;
        }
        target.put(bytes);
        return true;
    }

    @Override
    public void damaged(PayloadId payload) {
        damaged.add(payload);
    }

    @Override
    public int lengthOf(PayloadId payload) {
        byte[] bytes = payloads.get(payload);
        return bytes == null ? -1 : bytes.length;
    }

    @Override
    public void announced(ShardLeader leader) {
        leaders.add(leader);
    }

    @Override
    public void full(int broker) {
        events.add("full " + broker);
    }

    @Override
    public void time(int broker, long wallMillis, long steadyMillis) {
        events.add("time " + broker + " " + wallMillis + " " + steadyMillis);
    }

    @Override
    public void connected(int broker) {
        events.add("connected " + broker);
    }

    @Override
    public void disconnected(int broker) {
        events.add("disconnected " + broker);
    }

    @Override
    public void refused(int broker) {
        events.add("refused " + broker);
    }

    @Override
    public void close() {
        streams.close();
    }
}
