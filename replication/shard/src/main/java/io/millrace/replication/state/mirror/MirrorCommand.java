package io.millrace.replication.state.mirror;

import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.mode.WriteMode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.ToIntFunction;

/** The commands of read-only topics and mirrors. */
public sealed interface MirrorCommand<R extends CommandResult> extends ShardCommand.Mirroring<R> {
    /** The size at which commands are split, so that each fits into an entry's header. */
    int MAX_BYTES = 64 << 10;

    /**
     * Changes the write mode of a topic's partitions, and raises their epoch bases. It skips a partition that is missing
     * or has a higher version.
     *
     * <p>A partition becomes a mirror only if it is empty, or is read-only and has no records of an open transaction.
     * Otherwise the command is refused. Its producers are discarded, and its positions count as mirrored.
     *
     * @param epochBases by partition number
     * @param isFailover the mirror may lack records of its source. The metadata of mirrored positions is cleared, since
     *     it may list offsets as finished that the mirror lacks
     * @param skipsOffsets a partition that becomes writable gets a gap. That of a mirror follows its promotion offset,
     *     and passes the last known end of its source
     */
    record SetWriteMode(
            UUID topic,
            SortedMap<Integer, Integer> epochBases,
            WriteMode mode,
            long version,
            boolean isFailover,
            boolean skipsOffsets)
            implements MirrorCommand<WriteModeSet> {
        public SetWriteMode {
            epochBases = Collections.unmodifiableSortedMap(new TreeMap<>(epochBases));
        }

        /** Creates a change that skips no offsets. */
        public SetWriteMode(
                UUID topic, SortedMap<Integer, Integer> epochBases, WriteMode mode, long version, boolean isFailover) {
            this(topic, epochBases, mode, version, isFailover, false);
        }

        public List<PartitionId> partitions() {
            return epochBases.keySet().stream()
                    .map(number -> new PartitionId(topic, number))
                    .toList();
        }

        @Override
        public int extraHeaderBytes() {
            return epochBases.size() * 16;
        }
    }

    record WriteModeSet() implements CommandResult {}

    /**
     * Copies positions of a group from the source of a link. An offset above the log end is stored as the log end,
     * without its epoch and metadata. A position is kept if it has an owner or a pending offset, or was set by a client
     * of this cluster.
     *
     * @param term of the metadata's leader. A partition refuses a lower term than it has seen
     */
    record MirrorPositions(UUID group, long term, List<StoredPosition> positions)
            implements MirrorCommand<Copied>, ChangesGroupPositions {
        public MirrorPositions {
            positions = List.copyOf(positions);
        }

        /** Returns commands for any number of positions. */
        public static List<MirrorPositions> split(UUID group, long term, List<StoredPosition> positions) {
            return parts(positions, StoredPosition::headerBytes).stream()
                    .map(some -> new MirrorPositions(group, term, some))
                    .toList();
        }

        @Override
        public int extraHeaderBytes() {
            return positions.stream().mapToInt(StoredPosition::headerBytes).sum();
        }
    }

    /** Stores the progress of mirrored partitions. */
    record PutMirrorProgress(List<Entry> entries) implements MirrorCommand<Copied> {
        /** @param version of the partition's write mode */
        public record Entry(PartitionId partition, long version, MirrorProgress progress) {
            private int headerBytes() {
                return 100 + (progress.problem().length() + progress.failure().length()) * 3;
            }
        }

        public PutMirrorProgress {
            entries = List.copyOf(entries);
        }

        /** Returns commands for any number of partitions. */
        public static List<PutMirrorProgress> split(List<Entry> entries) {
            return parts(entries, Entry::headerBytes).stream()
                    .map(PutMirrorProgress::new)
                    .toList();
        }

        @Override
        public int extraHeaderBytes() {
            return entries.stream().mapToInt(Entry::headerBytes).sum();
        }
    }

    /** @param refused partitions that are missing, are not mirrors, or know a later sender. They are unchanged */
    record Copied(List<PartitionId> refused) implements CommandResult {
        public Copied {
            refused = List.copyOf(refused);
        }
    }

    private static <T> List<List<T>> parts(List<T> all, ToIntFunction<T> size) {
        List<List<T>> parts = new ArrayList<>();
        int bytes = 0;
        for (T one : all) {
            if (parts.isEmpty() || bytes + size.applyAsInt(one) > MAX_BYTES) {
                parts.add(new ArrayList<>());
                bytes = 0;
            }
            parts.get(parts.size() - 1).add(one);
            bytes += size.applyAsInt(one);
        }
        return parts;
    }
}
