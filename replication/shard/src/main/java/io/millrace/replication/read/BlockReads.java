package io.millrace.replication.read;

import io.millrace.replication.apply.PartitionTable;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.row.BlockRows;
import io.millrace.replication.state.row.PartitionRow;
import io.millrace.replication.state.row.TiersRow;
import io.millrace.storage.Rows;
import io.millrace.storage.index.ExtentRow;
import io.millrace.storage.index.ExtentRows;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Reads which records of a shard are in the object store, as of the last applied entry. Thread safe. Faults:
 * SHARD_UNAVAILABLE; UNKNOWN_PARTITION for a method that takes a partition id.
 */
public record BlockReads(GroupReads.Source source) {
    /** Returns the part of a partition's bytes that is only in the object store. */
    public long offloadedBytes(int handle) {
        return read(rows -> TiersRow.get(rows, handle).offloadedBytes());
    }

    /** Returns the sizes of partitions without their offloaded bytes. It reads the index once, for all partitions. */
    public ToLongFunction<Partition> localBytes() {
        Map<Integer, Long> offloaded = read(TiersRow::allOffloadedBytes);
        return partition -> Math.max(0, partition.bytes() - offloaded.getOrDefault(partition.handle(), 0L));
    }

    /** Returns the first offset that is not offloaded. */
    public long firstLocal(PartitionId id) {
        return read(id, BlockRows::firstLocal);
    }

    /** Returns the last offset up to which all records are in the object store; -1: there is none. */
    public long lastUploaded(PartitionId id) {
        return read(id, (rows, partition) -> {
            long end = BlockRows.firstNotUploaded(rows, partition);
            return end > partition.logStart()
                            && !TiersRow.get(rows, partition.handle()).equals(TiersRow.NONE)
                    ? end - 1
                    : -1;
        });
    }

    /** Returns the uploaded and the offloaded blocks of a partition, by offset; none if it has left the shard. */
    public List<ExtentRow> all(int handle) {
        return read(rows -> {
            Partition partition = PartitionRow.get(rows, handle);
            return partition == null ? List.of() : BlockRows.all(rows, partition);
        });
    }

    /** Whether a block is uploaded, and its records are still local. */
    public boolean isUploaded(ExtentRow block) {
        return read(rows -> BlockRows.isUploaded(rows, block));
    }

    public boolean isOffloaded(ExtentRow block) {
        return read(rows -> BlockRows.isOffloaded(rows, block));
    }

    /** Returns the block, or else the extent, that begins below the log start, and so may contain trimmed records. */
    public Optional<ExtentRow> partlyTrimmed(PartitionId id) {
        return read(id, (rows, partition) -> {
            long start = partition.logStart();
            ExtentRow first = ExtentRows.locate(rows, partition.handle(), start);
            return Stream.concat(
                            Stream.ofNullable(BlockRows.locate(rows, partition.handle(), start)),
                            Stream.ofNullable(first))
                    .filter(row -> row.baseOffset() < start)
                    .findFirst();
        });
    }

    /** Reads in one view of the index. */
    public <T> T read(Function<Rows, T> read) {
        return Objects.requireNonNull(source.read(read));
    }

    private <T> T read(PartitionId id, BiFunction<Rows, Partition, T> read) {
        return read(rows -> {
            Partition partition = PartitionRow.find(rows, id);
            if (partition == null) {
                throw PartitionTable.absent(rows, id).asException();
            }
            return read.apply(rows, partition);
        });
    }
}
