package io.millrace.broker.group;

import io.millrace.replication.state.PartitionId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;

/** What was written to a partition, as the oracle of {@link PositionsModel} knows it. */
final class ModelLog {
    final PartitionId id;

    /** The timestamps of the records that are not aborted, by offset. Deleted records stay. */
    final NavigableMap<Long, Long> records = new TreeMap<>();

    /** The offsets of the open transactions, by producer. */
    final Map<Long, List<Long>> open = new HashMap<>();

    /** The offsets that were deleted before any abort of their transaction. */
    final NavigableSet<Long> deleted = new TreeSet<>();

    long start;
    long end;

    ModelLog(int number) {
        id = new PartitionId(OneShard.PARTITION.topic(), number);
    }

    void appended(int count, long timestamp) {
        for (int i = 0; i < count; i++) {
            records.put(end++, timestamp);
        }
    }

    void ended(long producer, boolean commits) {
        List<Long> offsets = Objects.requireNonNull(open.remove(producer));
        if (!commits) {
            offsets.forEach(records::remove);
        }
        end++;
    }

    void beginsAt(long offset) {
        deleted.addAll(records.subMap(start, offset).keySet());
        start = offset;
    }

    long stableEnd() {
        return Math.max(
                start,
                open.values().stream()
                        .mapToLong(offsets -> offsets.get(0))
                        .min()
                        .orElse(end));
    }

    /** Returns the offsets that a reader gets from a position on, once the open transactions have committed. */
    List<Long> unread(long position) {
        return List.copyOf(records.tailMap(Math.max(position, start)).keySet());
    }

    /** Returns those of them that it gets now. */
    List<Long> readable(long position) {
        return unread(position).stream().filter(offset -> offset < stableEnd()).toList();
    }
}
