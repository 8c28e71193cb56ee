package io.millrace.kafka.group.state;

import com.google.protobuf.ByteString;
import io.millrace.kafka.group.state.ConsumerMember.Subscription;
import io.millrace.replication.state.PartitionId;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A heartbeat of the consumer protocol. A null value has not changed since the member's last heartbeat.
 *
 * @param instance empty: not given
 * @param epoch the member's epoch, {@link #JOIN}, {@link #LEAVE} or {@link #LEAVE_TEMPORARILY}
 * @param rebalanceMillis negative: unchanged
 * @param owned the partitions that the member reads
 */
public record ConsumerHeartbeat(
        String id,
        String instance,
        String clientId,
        String host,
        int epoch,
        int rebalanceMillis,
        @Nullable Set<String> topics,
        @Nullable String pattern,
        @Nullable String assignor,
        @Nullable String rack,
        @Nullable Set<PartitionId> owned) {
    public static final int JOIN = 0;
    public static final int LEAVE = -1;
    public static final int LEAVE_TEMPORARILY = -2;

    /** Whether all fields are set, as in a join or after an error. */
    boolean isFull() {
        return rebalanceMillis >= 0 && (topics != null || pattern != null) && owned != null;
    }

    boolean lists(Set<NamedPartition> partitions) {
        return owned != null
                && owned.size() == partitions.size()
                && partitions.stream().allMatch(this::mayOwn);
    }

    boolean mayOwn(NamedPartition partition) {
        return owned == null || owned.contains(partition.id());
    }

    Snapshot.Member client(@Nullable ConsumerMember known, int sessionMillis) {
        return new Snapshot.Member(
                id,
                known == null ? instance : known.client().instance(),
                clientId,
                host,
                sessionMillis,
                known == null || rebalanceMillis >= 0
                        ? rebalanceMillis
                        : known.client().rebalanceMillis(),
                List.of(),
                ByteString.EMPTY);
    }

    Subscription subscription(@Nullable ConsumerMember known) {
        Subscription before = known == null || epoch == JOIN ? Subscription.NONE : known.subscription();
        return new Subscription(
                topics == null ? before.topics() : topics,
                pattern == null ? before.pattern() : pattern,
                assignor == null ? before.assignor() : assignor,
                rack == null ? before.rack() : rack);
    }
}
