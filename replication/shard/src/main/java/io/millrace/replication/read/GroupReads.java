package io.millrace.replication.read;

import io.millrace.error.FaultException;
import io.millrace.replication.GroupStanding;
import io.millrace.replication.PartitionStatus;
import io.millrace.replication.apply.PartitionTable;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.Group;
import io.millrace.replication.state.Instance;
import io.millrace.replication.state.Ownership;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.Position;
import io.millrace.replication.state.Subscription;
import io.millrace.replication.state.reassignment.Fences;
import io.millrace.replication.state.row.FencedRow;
import io.millrace.replication.state.row.GroupRow;
import io.millrace.replication.state.row.GroupSettingsRow;
import io.millrace.replication.state.row.InstanceRow;
import io.millrace.replication.state.row.MembersRow;
import io.millrace.replication.state.row.OwnershipRow;
import io.millrace.replication.state.row.PartitionRow;
import io.millrace.replication.state.row.PositionRow;
import io.millrace.replication.state.row.ReassignmentRow;
import io.millrace.replication.state.row.SubscriptionRow;
import io.millrace.storage.Rows;
import io.millrace.storage.index.ExtentRow;
import io.millrace.storage.index.ExtentRows;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Reads the state of groups in a shard, as of the last applied entry. Thread safe. Faults: SHARD_UNAVAILABLE.
 *
 * @param dates as {@link Shard#date}
 */
public record GroupReads(Source source, QueueReads.Source partitions, LogStarts starts, LongUnaryOperator dates) {
    /** Reads in one view of the index. */
    public interface Source {
        <T> @Nullable T read(Function<Rows, @Nullable T> read);
    }

    /** Returns the group with a name; null: there is none. */
    public @Nullable Group get(String name) {
        return source.read(rows -> {
            if (new Fences(rows).slot(name)) {
                throw fenced();
            }
            return GroupRow.find(rows, name);
        });
    }

    /** Returns the groups in this shard, by id, except in fenced slots. */
    public List<Group> all() {
        return list(rows -> {
            Fences fences = new Fences(rows);
            return GroupRow.all(rows).stream()
                    .filter(group -> !fences.slot(group.name()))
                    .toList();
        });
    }

    /** Returns the owners of a group's partitions, if this is its home shard. */
    public List<Ownership> owners(UUID group) {
        return list(rows -> OwnershipRow.all(home(rows, group), group));
    }

    /** Returns the instance names of a group's members, if this is its home shard. */
    public List<Instance> instances(UUID group) {
        return list(rows -> InstanceRow.all(home(rows, group), group));
    }

    /**
     * Returns the members of Kafka's classic protocol, if this is the group's home shard; null: it never had such
     * members.
     */
    public MembersRow.@Nullable Stored members(UUID group) {
        return source.read(rows -> MembersRow.get(home(rows, group), group));
    }

    /** Returns the settings of a group, if this is its home shard. */
    public Map<String, String> settings(UUID group) {
        Map<String, String> found = source.read(rows -> GroupSettingsRow.get(rows, group));
        return found == null ? Map.of() : found;
    }

    /** Returns the topics that a group reads and where it begins, if this is its home shard. */
    public List<Subscription> subscriptions(UUID group) {
        return list(rows -> SubscriptionRow.all(home(rows, group), group));
    }

    /** Returns the position of a group; null: it has none on the partition. Faults: UNKNOWN_PARTITION. */
    public @Nullable Position position(PartitionId partition, UUID group) {
        return partitions.read(partition, (rows, handle) -> PositionRow.get(rows, handle, group));
    }

    /** Returns the positions of a group on all partitions of this shard, as of one entry. */
    public List<GroupStanding> standings(UUID group) {
        return list(rows -> {
            List<Integer> handles = PositionRow.partitionsOf(rows, group);
            List<@Nullable Partition> stored = PartitionRow.getAll(rows, handles);
            if (mayMissPositions(rows, stored.contains(null))) {
                throw fenced();
            }
            List<@Nullable Position> positions = PositionRow.getAll(rows, handles, group);
            List<GroupStanding> standings = new ArrayList<>(handles.size());
            for (int i = 0; i < handles.size(); i++) {
                Partition partition = stored.get(i);
                Position position = positions.get(i);
                if (partition != null && position != null) {
                    standings.add(standing(rows, starts.readable(partition, rows), position));
                }
            }
            return standings;
        });
    }

    /** The target of a cutover may serve already, and have positions of which the source knows nothing. */
    private static boolean mayMissPositions(Rows rows, boolean hasFencedPosition) {
        ReassignmentRow state = ReassignmentRow.get(rows);
        return state.isInCutover()
                && (state.isTarget()
                        ? hasFencedPosition
                        : !FencedRow.first(rows, 1).isEmpty());
    }

    private GroupStanding standing(Rows rows, Partition partition, Position position) {
        long next = Math.max(position.offset(), partition.logStart());
        PartitionStatus status = PartitionTable.status(partition);
        ExtentRow extent = next >= status.backlogEnd() ? null : ExtentRows.locate(rows, partition.handle(), next);
        return new GroupStanding(status, position, extent == null ? -1 : stored(extent, next));
    }

    /**
     * Returns when a record was stored here. Imported records are older, but have waited for the group only since
     * then.
     */
    private long stored(ExtentRow extent, long offset) {
        return extent.appendedMillis() == ExtentRow.UNKNOWN
                ? extent.maxTimestamp()
                : TimeUnit.MICROSECONDS.toMillis(
                        dates.applyAsLong(TimeUnit.MILLISECONDS.toMicros(extent.appendedMillisAt(offset))));
    }

    /** Returns the rows, unless the group's slot is fenced. */
    private static Rows home(Rows rows, UUID group) {
        if (new Fences(rows).group(group)) {
            throw fenced();
        }
        return rows;
    }

    private static FaultException fenced() {
        return Fences.REFUSAL.fault("").asException();
    }

    private <T> List<T> list(Function<Rows, @Nullable List<T>> read) {
        List<T> found = source.read(read);
        return found == null ? List.of() : found;
    }
}
