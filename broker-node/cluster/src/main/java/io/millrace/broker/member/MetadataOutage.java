package io.millrace.broker.member;

import io.millrace.broker.login.MetadataState;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.ops.BrokerStatus;
import io.millrace.replication.Leadership;
import java.util.function.BooleanSupplier;

/**
 * Takes a broker out of service that has lost the leader of the metadata while others follow it. Such a broker misses
 * changes, including revocations. If no broker follows a leader, nothing can change, and all keep serving.
 * {@link #check} is run by one thread, once a second. Any thread may read the state.
 */
final class MetadataOutage {
    /** An election ends well before this many checks have failed. */
    static final int PATIENCE_CHECKS = 5;

    private final BooleanSupplier isCurrent;
    private final BooleanSupplier withdraw;
    private int failedChecks;
    private volatile boolean hasWithdrawn;

    /** @param withdraw as {@link LeaderBalance#leaveOutdatedMetadata} */
    MetadataOutage(BooleanSupplier isCurrent, BooleanSupplier withdraw) {
        this.isCurrent = isCurrent;
        this.withdraw = withdraw;
    }

    /**
     * Whether another broker follows the leader of the metadata. One that does not declines leadership. A broker of an
     * earlier release shows it only by its replica of the metadata.
     */
    static boolean follows(BrokerStatus other) {
        return !other.declinesLeadership()
                && other.replicas().stream()
                        .noneMatch(replica -> replica.shard() == ShardEntry.METADATA_SHARD
                                && !replica.leading()
                                && replica.leader() == Leadership.NO_LEADER);
    }

    /**
     * Whether another broker shows that the metadata has a leader. Only a replica of the metadata can, because a broker of an
     * earlier release without one always seems to follow.
     */
    static boolean knowsLeader(BrokerStatus other) {
        return follows(other)
                && other.replicas().stream().anyMatch(replica -> replica.shard() == ShardEntry.METADATA_SHARD);
    }

    void check() {
        failedChecks = isCurrent.getAsBoolean() ? 0 : Math.min(failedChecks + 1, PATIENCE_CHECKS);
        hasWithdrawn = failedChecks == PATIENCE_CHECKS && withdraw.getAsBoolean();
    }

    MetadataState state() {
        if (isCurrent.getAsBoolean()) {
            return MetadataState.CURRENT;
        }
        return hasWithdrawn ? MetadataState.OUTDATED : MetadataState.UNCONFIRMED;
    }
}
