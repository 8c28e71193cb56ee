package io.millrace.broker.group;

import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.broker.group.HomeGroups.HomeGroup;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.name.GroupName;
import io.millrace.broker.name.QualifiedName;
import io.millrace.internal.v1.GroupMembers;
import io.millrace.replication.state.Group;
import io.millrace.replication.state.row.MembersRow;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Connects the core to the front-end that coordinates classic groups. Only that front-end knows their current members:
 * the stored ones are those of the last completed rebalance. Thread safe; calls block for up to their deadline.
 */
public final class ClassicLink {
    private final LongSupplier nanos;
    private volatile @Nullable Coordinator coordinator;

    /** The coordinator of classic groups. No method blocks. */
    public interface Coordinator {
        /** Returns the members of a group; null: the group is not loaded, so the stored members are current. */
        CompletableFuture<@Nullable Members> members(QualifiedName name, UUID id);

        /**
         * Makes all requests for a group wait until {@code resumed} completes. The returned future completes when the
         * writes of earlier requests have ended.
         */
        CompletableFuture<Void> suspend(QualifiedName name, CompletableFuture<Void> resumed);

        /** Makes all members drop their partitions and join again, in a generation above an owner epoch. */
        void fence(QualifiedName name, long epoch);
    }

    /**
     * The members of a classic group.
     *
     * @param group may lack the opaque subscriptions and assignments
     * @param isIdle whether the group has no members and expects none
     * @param stableNanos time since the last rebalance ended
     * @param heard the nanoseconds since each member was heard, by its id; empty: not known
     */
    public record Members(
            int generation,
            GroupMembers group,
            boolean isRebalancing,
            boolean isIdle,
            long stableNanos,
            Map<String, Long> heard) {}

    ClassicLink(LongSupplier nanos) {
        this.nanos = nanos;
    }

    public void connect(Coordinator frontEnd) {
        coordinator = frontEnd;
    }

    /** Returns the current members of a group; null: it is no classic group. */
    @Nullable
    Members members(HomeGroup known, long deadlineNanos) {
        if (known.group().kind() != Group.Kind.CLASSIC) {
            return null;
        }
        Coordinator frontEnd = coordinator;
        Members current = frontEnd == null
                ? null
                : Waiting.await(frontEnd.members(known.name(), known.id()), known.resource(), deadlineNanos, nanos);
        return current != null ? current : stored(known);
    }

    private static @Nullable Members stored(HomeGroup known) {
        MembersRow.Stored row = known.home().groups().members(known.id());
        if (row == null) {
            return null;
        }
        try {
            return new Members(
                    row.generation(), GroupMembers.parseFrom(row.members()), false, row.count() == 0, 0, Map.of());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("cannot parse the stored members of the group", e);
        }
    }

    /** Runs a change while no Kafka client can join the group, commit, or read its members. */
    <T> T suspended(QualifiedName name, long deadlineNanos, Supplier<T> change) {
        Coordinator frontEnd = coordinator;
        if (frontEnd == null) {
            return change.get();
        }
        CompletableFuture<Void> resumed = new CompletableFuture<>();
        try {
            var _ = Waiting.await(frontEnd.suspend(name, resumed), GroupName.resource(name), deadlineNanos, nanos);
            return change.get();
        } finally {
            resumed.complete(null);
        }
    }

    /** See {@link Coordinator#fence}. */
    void fence(QualifiedName name, long epoch) {
        Coordinator frontEnd = coordinator;
        if (frontEnd != null) {
            frontEnd.fence(name, epoch);
        }
    }
}
