package io.millrace.broker.produce;

import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.produce.PlainRecords.Plain;
import io.millrace.protocol.Faults;
import io.millrace.record.KeyHash;
import io.millrace.record.KeyRanges;
import io.millrace.record.ReservedHeaders;
import io.millrace.replication.state.NewBatch;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Finds the partitions of records in the same way as a producer. Immutable. */
public final class RecordRouter {
    private final Topic topic;
    private final int count;
    private final @Nullable KeyRanges ranges;

    public RecordRouter(Topic topic) {
        this(topic, topic.partitions().size());
    }

    /** Routes as when the topic had this number of partitions. Added partitions take the upper halves of key ranges. */
    RecordRouter(Topic topic, int count) {
        this.topic = topic;
        this.count = count;
        this.ranges = topic.placement() == Placement.RANGES
                ? KeyRanges.of(topic.partitions().stream()
                        .limit(count)
                        .mapToInt(partition -> (int) partition.keys().low())
                        .toArray())
                : null;
    }

    /** Returns whether the number of partitions can decide the partition of one of these records. */
    static boolean choosesAny(Topic topic, List<Plain> records) {
        return topic.placement() != Placement.CLIENT && records.stream().anyMatch(record -> record.partition() == null);
    }

    /** Returns the {@link NewBatch#routedAmong()} of the batches of these records. */
    static int routedAmong(Topic topic, List<Plain> records) {
        return choosesAny(topic, records) ? topic.partitions().size() : NewBatch.NOT_ROUTED;
    }

    /** Returns the partition that the record names, or that of its key; null: any partition. */
    @Nullable
    Integer partition(Plain record) {
        Integer named = record.partition();
        if (named != null) {
            return named;
        }
        if (topic.placement() == Placement.CLIENT) {
            throw Faults.invalid(
                    topic.resource(), "This topic requires producers to specify the partition (placement CLIENT).");
        }
        // Two messages with the same id and no key need the same partition, so that the second is detected as a
        // duplicate.
        byte[] key = record.key() == null ? ReservedHeaders.messageId(record.headers()) : record.key();
        return key == null ? null : partitionOfKey(key);
    }

    /** Returns the partition of a key, unless the placement is CLIENT. */
    public int partitionOfKey(byte[] key) {
        int hash = KeyHash.murmur2(key);
        return ranges == null ? KeyHash.modulo(hash, count) : ranges.partitionOfHash(hash);
    }

    /**
     * Returns the partition of a record. Records for any partition go to the one that {@code turn} selects, and to
     * another one for the next turn.
     */
    int partition(Plain record, int turn) {
        Integer found = partition(record);
        return found == null ? Math.floorMod(turn, count) : found;
    }
}
