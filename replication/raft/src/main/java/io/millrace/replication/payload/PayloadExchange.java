package io.millrace.replication.payload;

import io.millrace.common.Threads;
import io.millrace.replication.payload.ShardPayloads.Pull;
import io.millrace.replication.peer.PeerStreams;
import io.millrace.replication.peer.payload.LentPayload;
import io.millrace.replication.peer.payload.PayloadId;
import io.millrace.replication.peer.payload.PeerListener;
import io.millrace.replication.peer.payload.ReceivedPayload;
import io.millrace.replication.peer.payload.ShardLeader;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Exchanges the payloads of this broker's shards with peers. One instance per broker. Thread safe. It sends the
 * payloads of shards that this broker leads: small ones attached to Raft's append requests, the others by push. It passes received ones to their shard, and pulls the missing ones.
 *
 * <p>Create it first, pass it to the streams as their listener, then {@link #attach} the streams.
 */
public final class PayloadExchange implements PeerListener, AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(PayloadExchange.class);

    /** Maximum size of an attached payload. Above it, the additional copies cost more than a push. */
    public static final int MAX_ATTACHED_BYTES = 128 << 10;

    private static final long MIN_SHARD_BYTES = 8 << 20;
    private static final long SWEEP_MILLIS = 10;
    private static final long PULL_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final PayloadEvents events;
    private final int maxAttachedBytes;
    private final long memoryBytes;
    private final LongSupplier nanos;
    private final Map<Integer, ShardPayloads> shards = new ConcurrentHashMap<>();
    private final Set<Integer> dead = ConcurrentHashMap.newKeySet();
    private final ScheduledExecutorService sweeper;
    private final AtomicBoolean isSweeping = new AtomicBoolean();

    private final PushActivity pushes = new PushActivity();

    private volatile @Nullable PeerStreams streams;
    private volatile IntConsumer onOrphaned = shard -> {};

    /**
     * @param maxAttachedBytes the largest payload that travels in an append request; the same on all brokers
     * @param memoryBytes is divided among the shards: see {@link #shardBytes}
     */
    public PayloadExchange(PayloadEvents events, int maxAttachedBytes, long memoryBytes, LongSupplier nanos) {
        this.memoryBytes = memoryBytes;
        this.maxAttachedBytes = maxAttachedBytes;
        this.events = events;
        this.nanos = nanos;
        ScheduledThreadPoolExecutor one = new ScheduledThreadPoolExecutor(1, Threads.named("payload-pull"));
        one.setRemoveOnCancelPolicy(true);
        one.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        this.sweeper = one;
    }

    public void attach(PeerStreams attached) {
        streams = attached;
    }

    /**
     * Sets the listener for shards whose log is blocked by a payload that no replica has. Such a shard must be
     * reopened. The listener is called on a thread of the exchange.
     */
    public void whenOrphaned(IntConsumer listener) {
        onOrphaned = listener;
    }

    public void open(ShardPayloads payloads) {
        shards.put(payloads.shard(), payloads);
    }

    public void close(ShardPayloads payloads) {
        shards.remove(payloads.shard(), payloads);
        payloads.close();
    }

    /** Returns the limit for the payloads of one append request, and for those of a shard that precede their headers. */
    public long shardBytes() {
        return Math.max(MIN_SHARD_BYTES, Math.min(EarlyPayloads.MAX_BYTES, memoryBytes / Math.max(1, shards.size())));
    }

    /** Returns whether the stream to a broker is established. */
    public boolean isConnected(int broker) {
        PeerStreams peers = streams;
        return peers != null && peers.isConnected(broker);
    }

    /** Sends a payload to the other replicas, unless it will be attached. This broker leads the shard. */
    public void push(ShardPayloads payloads, long term, long raftIndex, int length, int crc) {
        PeerStreams peers = streams;
        if (peers != null && !isAttached(length)) {
            PayloadId id = new PayloadId(payloads.shard(), term, raftIndex);
            payloads.members().others().forEach(broker -> peers.push(broker, id, length, crc));
        }
    }

    /**
     * Returns the payload to attach to an entry; null: it was pushed, or it is no longer in memory and the follower
     * pulls it.
     */
    public byte @Nullable [] attachment(ShardPayloads payloads, long term, long raftIndex, int length) {
        return isAttached(length) ? payloads.copyFromMemory(term, raftIndex, length) : null;
    }

    private boolean isAttached(int length) {
        return length <= maxAttachedBytes;
    }

    /** See {@link ShardPayloads#attached}. */
    public void attached(ShardPayloads payloads, long term, long raftIndex, ByteBuffer bytes) {
        payloads.attached(
                AttachedPayload.of(new PayloadId(payloads.shard(), term, raftIndex), bytes), nanos.getAsLong());
    }

    /** See {@link ShardPayloads#expect}. */
    public CompletableFuture<Void> expect(ShardPayloads payloads, long term, long raftIndex, int length, int crc) {
        PayloadId id = new PayloadId(payloads.shard(), term, raftIndex);
        CompletableFuture<Void> future = payloads.expect(id, length, crc, !isAttached(length), nanos.getAsLong());
        if (!future.isDone()) {
            sweepSoon();
        }
        return future;
    }

    private void sweepSoon() {
        if (isSweeping.compareAndSet(false, true) && !sweeper.isShutdown()) {
            var _ = sweeper.schedule(this::sweep, SWEEP_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private void sweep() {
        isSweeping.set(false);
        watchPushes();
        boolean waiting = false;
        for (ShardPayloads each : shards.values()) {
            if (!each.isWaiting()) {
                continue;
            }
            waiting = true;
            try {
                mend(each);
            } catch (RuntimeException e) {
                // After any error the waiting payloads must be checked again, because no other component checks them.
                log.warn("shard/{}: failed to check for missing payloads; will retry", each.shard(), e);
            }
        }
        if (waiting) {
            sweepSoon();
        }
    }

    private void watchPushes() {
        PeerStreams peers = streams;
        if (peers != null) {
            for (int broker : peers.connected()) {
                pushes.observe(broker, peers.pushProgress(broker), nanos.getAsLong());
            }
        }
    }

    private boolean isPushing(int broker) {
        return pushes.isActive(broker, nanos.getAsLong());
    }

    private void mend(ShardPayloads payloads) {
        if (payloads.isOrphaned(dead, nanos.getAsLong())) {
            onOrphaned.accept(payloads.shard());
        } else {
            pull(payloads);
        }
    }

    private void start(PeerStreams peers, ShardPayloads payloads, Pull pull) {
        long timeoutNanos = Math.max(PULL_TIMEOUT_NANOS, ShardPayloads.transferNanos(pull.length()));
        var _ = peers.pull(pull.broker(), pull.id(), pull.crc(), timeoutNanos).whenComplete((payload, failure) -> {
            if (payload != null) {
                payloads.arrived(payload, /* isPulled= */ true, nanos.getAsLong());
            }
            payloads.pulled(pull, payload == null && failure == null, nanos.getAsLong());
            if (payload != null) {
                // Request the next payloads at once, so that a returning replica catches up at the speed of the
                // network, not of the sweep.
                pull(payloads);
            }
        });
    }

    private void pull(ShardPayloads payloads) {
        PeerStreams peers = streams;
        if (peers != null) {
            payloads.pulls(peers.connected(), this::isPushing, nanos.getAsLong())
                    .forEach(pull -> start(peers, payloads, pull));
        }
    }

    @Override
    public void pushed(int fromBroker, ReceivedPayload payload) {
        ShardPayloads shard = shards.get(payload.id().shard());
        if (shard == null) {
            payload.close();
        } else {
            shard.limitEarlyBytes(shardBytes());
            shard.arrived(payload, /* isPulled= */ false, nanos.getAsLong());
        }
    }

    @Override
    public @Nullable LentPayload lend(PayloadId id, int length) {
        ShardPayloads shard = shards.get(id.shard());
        return shard == null ? null : shard.lend(id, length);
    }

    @Override
    public boolean copy(PayloadId id, ByteBuffer target) {
        ShardPayloads shard = shards.get(id.shard());
        return shard != null && shard.copy(id, target);
    }

    @Override
    public int lengthOf(PayloadId id) {
        ShardPayloads shard = shards.get(id.shard());
        return shard == null ? -1 : shard.lengthOf(id);
    }

    @Override
    public void damaged(PayloadId id) {
        ShardPayloads shard = shards.get(id.shard());
        if (shard != null) {
            shard.damaged(id.raftIndex());
        }
    }

    @Override
    public void announced(ShardLeader leader) {
        events.announced(leader);
    }

    @Override
    public void full(int broker) {
        events.full(broker);
    }

    @Override
    public void time(int broker, long wallMillis, long steadyMillis) {
        events.time(broker, wallMillis, steadyMillis);
    }

    @Override
    public void connected(int broker) {
        dead.remove(broker);
        events.connection(broker, true);
    }

    @Override
    public void disconnected(int broker) {
        events.connection(broker, false);
    }

    @Override
    public void silent(int broker) {
        events.silent(broker);
    }

    @Override
    public void refused(int broker) {
        dead.add(broker);
        events.died(broker);
    }

    /** Stops pulling. The component that started the streams closes them. */
    @Override
    public void close() {
        sweeper.shutdownNow();
    }
}
