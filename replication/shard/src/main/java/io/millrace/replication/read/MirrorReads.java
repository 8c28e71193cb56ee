package io.millrace.replication.read;

import io.millrace.replication.apply.PartitionTable;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.Position;
import io.millrace.replication.state.Retention;
import io.millrace.replication.state.expiry.Expiry;
import io.millrace.replication.state.mirror.MirrorRow;
import io.millrace.replication.state.row.PartitionRow;
import io.millrace.replication.state.row.PositionRow;
import io.millrace.storage.Rows;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.LongPredicate;

/** Reads the write modes of partitions and the progress of their links, as of the last applied entry. Thread safe. */
public record MirrorReads(GroupReads.Source source) {
    /** Faults: UNKNOWN_PARTITION; SHARD_UNAVAILABLE, also while the partition is in transit. */
    public MirrorStatus status(PartitionId id) {
        return read(
                id,
                (rows, partition) -> new MirrorStatus(
                        partition, MirrorRow.get(rows, partition.handle()).progress()));
    }

    /** Returns the positions of all groups, by group id. Faults: as {@link #status}. */
    public Map<UUID, Position> positions(PartitionId id) {
        return read(id, (rows, partition) -> {
            Map<UUID, Position> positions = new HashMap<>();
            PositionRow.forEach(rows, partition.handle(), positions::put);
            return positions;
        });
    }

    /**
     * Returns the log start that a mirror would get from these limits, if no work queue held them back. If very many extents exceed the size limit, the
     * result assumes records of equal size. Faults: as {@link #status}.
     *
     * @param needsScan receives that estimate, and returns false if the size limit can be ignored
     */
    public long keptFrom(PartitionId id, Retention limits, long nowMillis, LongPredicate needsScan) {
        return read(id, (rows, partition) -> {
            double keptShare = Math.min(1, (double) limits.bytes() / partition.bytes());
            long estimate = partition.logEnd() - (long) (keptShare * (partition.logEnd() - partition.logStart()));
            if (partition.bytes() <= limits.bytes() || !needsScan.test(estimate)) {
                return Expiry.readable(rows, partition, limits, List.of(), nowMillis)
                        .logStart();
            }
            long scanned = Expiry.keptFrom(rows, partition, limits, List.of(), nowMillis);
            int extents = Expiry.towards(scanned, rows, partition, Expiry.EXTENTS_AT_ONCE)
                    .extents();
            return extents < Expiry.EXTENTS_AT_ONCE ? scanned : Math.max(scanned, estimate);
        });
    }

    private <T> T read(PartitionId id, BiFunction<Rows, Partition, T> read) {
        return Objects.requireNonNull(source.read(rows -> {
            Partition partition = PartitionRow.find(rows, id);
            if (partition == null) {
                throw PartitionTable.absent(rows, id).asException();
            }
            return read.apply(rows, partition);
        }));
    }
}
