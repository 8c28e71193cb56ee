package io.millrace.cli.demo;

import io.millrace.cli.source.RecordSource;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.TopicPartition;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;

/** Reads a source up to its ends, or until a condition holds. Fails after a timeout without records. For one thread. */
final class Reading {
    private static final Duration POLL = Duration.ofMillis(200);
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private final RecordSource source;
    private final Map<TopicPartition, Long> ends;
    private final LongSupplier nanos;

    /** @param ends one above the last offset to read, of each partition */
    Reading(RecordSource source, Map<TopicPartition, Long> ends, LongSupplier nanos) {
        this.source = source;
        this.ends = Map.copyOf(ends);
        this.nanos = nanos;
    }

    /**
     * Reads records, and commits each batch of them before it counts. So after a crash, records that did not count are
     * read again, and those that counted are not.
     *
     * @param enough called with the number of records counted so far; true ends the reading
     * @return whether the ends were reached
     */
    boolean read(Consumer<ConsumerRecord> sink, LongPredicate enough) throws IOException {
        Set<TopicPartition> open = new HashSet<>(ends.keySet());
        open.removeIf(this::atEnd);
        long count = 0;
        long lastNanos = nanos.getAsLong();
        while (!open.isEmpty() && !enough.test(count)) {
            List<ConsumerRecord> records = source.poll(POLL);
            long now = nanos.getAsLong();
            if (records.isEmpty() && now - lastNanos > PATIENCE.toNanos()) {
                throw new IOException("no records received for " + PATIENCE.toSeconds() + " s; partitions " + open
                        + " were not read to the end");
            }
            if (!records.isEmpty()) {
                lastNanos = now;
                commit(records);
                records.forEach(sink);
                count += records.size();
            }
            open.removeIf(this::atEnd);
        }
        return open.isEmpty();
    }

    private void commit(List<ConsumerRecord> records) {
        Map<TopicPartition, Long> positions = new HashMap<>();
        for (ConsumerRecord record : records) {
            positions.put(record.topicPartition(), record.offset() + 1);
        }
        source.commit(positions);
    }

    private boolean atEnd(TopicPartition partition) {
        return source.position(partition) >= ends.getOrDefault(partition, 0L);
    }
}
