package io.millrace.broker.member;

import io.millrace.broker.login.MetadataState;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.ops.BrokerStatus;
import io.millrace.broker.ops.Reach;
import io.millrace.replication.Leadership;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides from periodic samples whether a network failure separates this broker from leaders. A shard is
 * <em>unreachable</em> if no leader of it responds while one of its replicas is silent, or leads without a
 * connection to this broker. It is not if no other broker would serve it either: if a majority of its replicas reports no
 * leader, or if it has lost its majority while this broker reaches another shard.
 *
 * <p>A broker that has lost the leader of the metadata, for whatever reason, misses changes, including revocations. It
 * therefore <em>withdraws</em> if others follow that leader. If none does, nothing can change, and all keep serving. Thread
 * safe, and without a clock or I/O of its own.
 */
final class Isolation {
    /** After this time the broker transfers its shards, and releases its Kafka clients if it leads none. */
    static final Duration PATIENCE = Duration.ofSeconds(3);

    /**
     * A closed connection is costly for an AMQP client, and a new leader of the metadata is for all brokers. An election
     * or a transfer therefore has time to end first.
     */
    static final Duration LONG_PATIENCE = Duration.ofSeconds(6);

    /** After this time without current metadata the broker withdraws. An election ends well before. */
    static final Duration METADATA_PATIENCE = Duration.ofSeconds(5);

    /** The other broker may be lost for good, which must not disturb the balance of leaders forever. */
    static final Duration MAX_DECLINE = Duration.ofMinutes(10);

    /**
     * What this broker sees at one moment.
     *
     * @param isCurrent whether it follows the metadata
     * @param isLed whether a leader of a shard responds
     * @param isLeaderless as {@link LeaderReports#isLeaderless}
     * @param isConnected whether a broker is this one, or has a stream to it
     * @param isSilent whether a broker has stopped responding without closing its connections
     * @param isFollowed as {@link LeaderReports#isFollowed}
     */
    record Sample(
            Collection<ShardEntry> shards,
            boolean isCurrent,
            boolean leadsAny,
            IntPredicate isLed,
            IntPredicate isLeaderless,
            IntPredicate isConnected,
            IntPredicate isSilent,
            IntPredicate isFollowed) {
        /**
         * A broker never becomes silent if the cut is older than this process. Then the replicas that follow it show the cut,
         * but only a majority: a minority keeps naming a leader that has stopped.
         */
        private boolean hasReplicaBehindCut(ShardEntry shard) {
            IntPredicate leadsUnconnected = isFollowed.and(isConnected.negate());
            return shard.replicas().stream().anyMatch(isSilent::test)
                    || (shard.replicas().stream().anyMatch(leadsUnconnected::test) && reachesMajority(shard));
        }

        private boolean reachesAll(ShardEntry shard) {
            return shard.replicas().stream().allMatch(broker -> isConnected.test(broker) && !isSilent.test(broker));
        }

        private boolean reachesMajority(ShardEntry shard) {
            return 2 * shard.replicas().stream().filter(isConnected::test).count()
                    > shard.replicas().size();
        }
    }

    private final Map<Integer, Long> unreachableSince = new HashMap<>();
    private @Nullable Long strandedSince;
    private @Nullable Long outdatedSince;
    private @Nullable Long leftNanos;
    private long sampledNanos;
    private volatile Reach reach = Reach.FULL;
    private volatile boolean hasWithdrawn;

    synchronized void observe(long nowNanos, Sample sample) {
        sampledNanos = nowNanos;
        boolean reachesNoLeader = sample.shards().stream().map(ShardEntry::id).noneMatch(sample.isLed()::test);
        Set<Integer> unreachable = sample.shards().stream()
                .filter(shard -> shard.state() != ShardEntry.State.CREATING
                        && !sample.isLed().test(shard.id())
                        && !sample.isLeaderless().test(shard.id())
                        && sample.hasReplicaBehindCut(shard)
                        && (reachesNoLeader || sample.reachesMajority(shard)))
                .map(ShardEntry::id)
                .collect(Collectors.toSet());
        unreachableSince.keySet().retainAll(unreachable);
        unreachable.forEach(shard -> unreachableSince.putIfAbsent(shard, nowNanos));

        boolean isStranded = !sample.isCurrent()
                && !sample.leadsAny()
                && (reachesNoLeader || unreachable.contains(ShardEntry.METADATA_SHARD));
        strandedSince = since(strandedSince, isStranded);
        outdatedSince = since(outdatedSince, !sample.isCurrent());
        if (sample.isCurrent()) {
            hasWithdrawn = false;
        }
        if (hasLasted(leftNanos, MAX_DECLINE) || sample.shards().stream().allMatch(sample::reachesAll)) {
            leftNanos = null;
        }
        Set<Integer> lasting = unreachableFor(LONG_PATIENCE);
        reach = new Reach(hasLasted(strandedSince, PATIENCE), lasting, reachesNoLeader && !lasting.isEmpty());
    }

    /** Returns the time since which a condition holds, or null if it does not. */
    private @Nullable Long since(@Nullable Long sinceNanos, boolean holds) {
        return holds ? Objects.requireNonNullElse(sinceNanos, sampledNanos) : null;
    }

    private boolean hasLasted(@Nullable Long sinceNanos, Duration time) {
        return sinceNanos != null && sampledNanos - sinceNanos >= time.toNanos();
    }

    private Set<Integer> unreachableFor(Duration time) {
        return unreachableSince.keySet().stream()
                .filter(shard -> hasLasted(unreachableSince.get(shard), time))
                .collect(Collectors.toSet());
    }

    /** @param isCurrent now, so that a broker that has just become ready does not refuse clients until the next sample */
    Reach reach(boolean isCurrent) {
        Reach sampled = reach;
        return new Reach(
                !isCurrent && (sampled.isStranded() || hasWithdrawn),
                sampled.unreachableShards(),
                !isCurrent && sampled.isCutOff());
    }

    /** @param isCurrent as for {@link #reach} */
    MetadataState metadataState(boolean isCurrent) {
        if (isCurrent) {
            return MetadataState.CURRENT;
        }
        return hasWithdrawn ? MetadataState.OUTDATED : MetadataState.UNCONFIRMED;
    }

    synchronized boolean shouldWithdraw() {
        return hasLasted(outdatedSince, METADATA_PATIENCE);
    }

    /** Records the result of an attempt to withdraw: whether the cluster continues without this broker. */
    synchronized void withdrew(boolean isReplaced) {
        hasWithdrawn = isReplaced && shouldWithdraw();
    }

    /**
     * Returns whether another broker should lead, because coordinators need the leaders of all shards. The leader of the
     * metadata first waits for the broker at the other end of the cut to leave.
     */
    synchronized boolean shouldLeave(boolean leadsMetadata) {
        return !unreachableFor(leadsMetadata ? LONG_PATIENCE : PATIENCE).isEmpty();
    }

    /** Records that this broker transfers leadership because of the network. */
    synchronized void leadershipLeft() {
        leftNanos = sampledNanos;
    }

    /** Returns whether this broker has transferred leadership during the present failure. */
    synchronized boolean hasLeft() {
        return leftNanos != null;
    }

    /** After a transfer all leaders may be reachable, but only until leadership returns. */
    synchronized boolean declinesLeadership() {
        return leftNanos != null || !unreachableSince.isEmpty();
    }

    /**
     * Whether another broker follows the leader of the metadata. One that does not declines leadership, but its
     * replica of the metadata can show the loss of the leader earlier.
     */
    static boolean followsMetadata(BrokerStatus other) {
        return !other.declinesLeadership()
                && other.replicas().stream()
                        .noneMatch(replica -> replica.shard() == ShardEntry.METADATA_SHARD
                                && !replica.leading()
                                && replica.leader() == Leadership.NO_LEADER);
    }
}
