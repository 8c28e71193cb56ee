package io.millrace.broker.member;

import io.millrace.broker.host.OpenShards;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.error.FaultException;
import io.millrace.replication.RaftVoter;
import io.millrace.replication.ratis.ShardReplicas;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Transfers leadership from this broker to others. While the cluster is quiet, it transfers one shard at a time to the
 * shard's preferred leader. Before this broker stops, or while its disk hangs, it transfers all shards. Each leader
 * does so for itself. {@link #look} and {@link #handOver} are run by one thread each.
 */
final class LeaderBalance {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderBalance.class);

    /**
     * Time after an election in which leadership is not moved. Soon after a start, when leaders are on arbitrary
     * brokers, the time is shorter.
     */
    private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(60);

    private static final long QUIET_AT_START_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final long START_NANOS = TimeUnit.SECONDS.toNanos(30);

    /**
     * Maximum number of entries that the next leader may be behind, as far as is known here. The shard takes no records
     * until the next leader has them.
     */
    private static final long CLOSE_ENTRIES = 20;

    /**
     * Timeout for the transfer of one shard. Normally a transfer takes some ten milliseconds. A shorter timeout would
     * do harm. The old leader would accept records again. The next leader, which is already a candidate, would lose the
     * election because it lacks them. The shard would then wait for an election timeout.
     */
    private static final long TRANSFER_MILLIS = 2_000;

    /**
     * A write or force that takes this long may never end. The broker halts after 30 s; its shards need not wait for
     * that.
     */
    private static final long STALLED_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final int self;
    private final OpenShards shards;
    private final OwnReplicas own;
    private final LeaderTransfers transfers;
    private final Supplier<ClusterImage> image;
    private final IntFunction<Presence> presence;
    private final LongSupplier nanos;
    private final long startNanos;
    private final Map<Integer, Long> since = new ConcurrentHashMap<>();

    /** How suitable a broker is as a leader. */
    enum Presence {
        /** The broker does not answer, or is stopping. */
        AWAY,
        /** The broker started recently and has not done a leader's work yet. It is better than no leader. */
        STARTING,
        SETTLED
    }

    /** @param presence of another broker; may block for a moment */
    LeaderBalance(
            int self,
            OwnReplicas own,
            LeaderTransfers transfers,
            Supplier<ClusterImage> image,
            IntFunction<Presence> presence,
            LongSupplier nanos) {
        this.self = self;
        this.shards = own.shards();
        this.own = own;
        this.transfers = transfers;
        this.image = image;
        this.presence = presence;
        this.nanos = nanos;
        this.startNanos = nanos.getAsLong();
    }

    /** Transfers one shard at most, or all shards if this broker's disk does not answer. */
    void look() {
        long now = nanos.getAsLong();
        if (shards.stalledNanos(now) > STALLED_NANOS) {
            LOG.warn("The disk is not responding; transferring leadership to other brokers");
            handOver(TimeUnit.MILLISECONDS.toNanos(2 * TRANSFER_MILLIS));
            return;
        }
        for (ShardEntry shard : image.get().shards().values()) {
            if (!own.leads(shard.id())) {
                since.remove(shard.id());
                continue;
            }
            long led = since.computeIfAbsent(shard.id(), id -> now);
            long quiet = led - startNanos < START_NANOS ? QUIET_AT_START_NANOS : QUIET_NANOS;
            int preferred = shard.replicas().isEmpty() ? self : shard.replicas().get(0);
            if (preferred != self && now - led >= quiet && presence.apply(preferred) == Presence.SETTLED) {
                RaftVoter target = caughtUp(shard.id(), preferred);
                if (target != null) {
                    since.put(shard.id(), now);
                    transfer(shard.id(), target, TRANSFER_MILLIS);
                    return;
                }
            }
        }
    }

    private @Nullable RaftVoter caughtUp(int shard, int broker) {
        ShardReplicas replicas;
        try {
            replicas = shards.raft().replicas(shard);
        } catch (FaultException e) {
            return null;
        }
        for (RaftVoter voter : replicas.voters()) {
            if (voter.brokerId() == broker && isClose(voter, replicas) && !replicas.isChanging()) {
                return voter;
            }
        }
        return null;
    }

    private static boolean isClose(RaftVoter voter, ShardReplicas replicas) {
        return replicas.commitIndex() - index(voter, replicas) <= CLOSE_ENTRIES;
    }

    private static long index(RaftVoter voter, ShardReplicas replicas) {
        return replicas.commitIndexes().getOrDefault(voter.peerId(), Long.MIN_VALUE / 2);
    }

    private boolean transfer(int shard, RaftVoter target, long timeoutMillis) {
        long start = nanos.getAsLong();
        try {
            transfers.transfer(shard, target, timeoutMillis).get(timeoutMillis + 500, TimeUnit.MILLISECONDS);
            LOG.info(
                    "Transferred leadership of shard {} to broker {} in {} ms",
                    shard,
                    target.brokerId(),
                    TimeUnit.NANOSECONDS.toMillis(nanos.getAsLong() - start));
            return true;
        } catch (ExecutionException | TimeoutException | FaultException e) {
            LOG.info(
                    "Failed to transfer leadership of shard {} to broker {}: {}",
                    shard,
                    target.brokerId(),
                    e.getMessage());
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /**
     * Transfers every shard that this broker leads, until the timeout. The target is a voter that has the shard's log,
     * preferably on a broker that did not start recently.
     */
    void handOver(long timeoutNanos) {
        long deadline = nanos.getAsLong() + timeoutNanos;
        Map<Integer, Presence> others = new HashMap<>();
        for (int shard : shards.ids()) {
            if (!own.leads(shard)) {
                continue;
            }
            ShardReplicas replicas;
            try {
                replicas = shards.raft().replicas(shard);
            } catch (FaultException e) {
                continue;
            }
            List<RaftVoter> targets = replicas.voters().stream()
                    .filter(voter -> voter.brokerId() != self
                            && others.computeIfAbsent(voter.brokerId(), presence::apply) != Presence.AWAY)
                    .sorted(Comparator.comparing((RaftVoter voter) -> isClose(voter, replicas))
                            .thenComparing(voter -> others.get(voter.brokerId()))
                            .thenComparing(voter -> index(voter, replicas))
                            .reversed())
                    .toList();
            for (RaftVoter target : targets) {
                long left = TimeUnit.NANOSECONDS.toMillis(deadline - nanos.getAsLong());
                if (left <= 0) {
                    LOG.warn("Timed out transferring leadership; the other brokers will elect new leaders");
                    return;
                }
                // Another leader that was elected meanwhile is as good.
                if (transfer(shard, target, Math.min(left, TRANSFER_MILLIS)) || !own.leads(shard)) {
                    break;
                }
            }
            if (!targets.isEmpty() && own.leads(shard)) {
                stepDown(shard);
            }
        }
    }

    /**
     * Gives up leadership without a target. Otherwise a membership change that waits for this hanging disk would keep
     * leadership here until the broker ends.
     */
    private void stepDown(int shard) {
        try {
            shards.raft().stepDown(shard);
        } catch (FaultException e) {
            LOG.info("Shard {} is already closed: {}", shard, e.getMessage());
        }
    }
}
