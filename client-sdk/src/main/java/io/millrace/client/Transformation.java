package io.millrace.client;

import io.millrace.error.ErrorCode;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * An exactly-once read-process-write step. Output records and the group's offsets are written atomically, so a crash
 * neither loses nor duplicates results.
 *
 * <pre>{@code
 * Consumer consumer = client.newConsumer();
 * consumer.join("totals", StartAt.start(), "orders");
 * Transformation totals = client.transform(consumer, order -> List.of(total(order)));
 * while (running) {
 *     totals.run(Duration.ofSeconds(1));
 * }
 * }</pre>
 *
 * <p>Output records must be in the same shard as their input partition: create the output topic with
 * {@link NewTopic#beside}, and keep the keys or omit them. Use a transformation only on the consumer's thread.
 */
public final class Transformation {
    /** The output of one write, unless a single input record has more. */
    private static final int WRITE_BYTES = 1 << 20;

    private final AtomicWrites writes;
    private final Positions positions;
    private final Consumer consumer;
    private final Function<ConsumerRecord, List<ProducerRecord>> change;

    Transformation(
            AtomicWrites writes,
            Positions positions,
            Consumer consumer,
            Function<ConsumerRecord, List<ProducerRecord>> change) {
        this.writes = writes;
        this.positions = positions;
        this.consumer = consumer;
        this.change = change;
    }

    /**
     * Transforms the records of one {@link Consumer#poll}, in as many writes as their results need. The results of one
     * record must fit into one batch. Safe to call again after any exception: only the records
     * whose results were not stored are read again.
     *
     * @return the number of input records processed and committed
     */
    public int run(Duration timeout) {
        Map<TopicPartition, Deque<ConsumerRecord>> open = new LinkedHashMap<>();
        for (ConsumerRecord record : consumer.poll(timeout)) {
            open.computeIfAbsent(record.topicPartition(), partition -> new ArrayDeque<>())
                    .add(record);
        }
        int settled = 0;
        RuntimeException first = null;
        try {
            for (Deque<ConsumerRecord> records : open.values()) {
                try {
                    settled += transform(records);
                } catch (RetriableException | IndeterminateException | CancelledException e) {
                    throw e;
                } catch (RuntimeException e) {
                    first = first == null ? e : first; // The other partitions do not depend on this one's records.
                }
            }
        } finally {
            open.forEach((partition, records) -> {
                if (!records.isEmpty()) {
                    consumer.moveTo(partition, records.getFirst().offset());
                }
            });
        }
        if (first != null) {
            throw first;
        }
        return settled;
    }

    /** An input record and its output. */
    private record Result(ConsumerRecord input, List<ProducerRecord> output) {}

    /** Transforms the records of one partition. Removes those that need not be read again, and counts the committed ones. */
    private int transform(Deque<ConsumerRecord> records) {
        TopicPartition partition = records.getFirst().topicPartition();
        int count = records.size();
        try {
            List<Result> results = new ArrayList<>();
            long bytes = 0;
            for (ConsumerRecord record : List.copyOf(records)) {
                Result result;
                try {
                    result = new Result(record, List.copyOf(change.apply(record)));
                } catch (RuntimeException e) {
                    if (!results.isEmpty()) {
                        write(results, records);
                    }
                    throw e;
                }
                long more = result.output().stream()
                        .mapToLong(each -> RecordSize.of(each.key(), each.value(), each.headers()))
                        .sum();
                if (bytes + more > WRITE_BYTES && !results.isEmpty()) {
                    write(results, records);
                    results.clear();
                    bytes = 0;
                }
                results.add(result);
                bytes += more;
            }
            write(results, records);
            return count;
        } catch (FencedException e) {
            if (consumer.member() == null) {
                throw e;
            }
            // Another member owns the partition; the next poll revokes it from this consumer.
            return count - records.size();
        } catch (InvalidRequestException e) {
            if (e.code() != ErrorCode.INVALID_POSITION) {
                throw e;
            }
            // An earlier request with an unknown result has been stored after all.
            int committed = count - records.size();
            consumer.moveTo(partition, position(partition));
            records.clear();
            return committed;
        }
    }

    /** Stores the results of the first records, in several writes if the topic's limit requires it. */
    private void write(List<Result> results, Deque<ConsumerRecord> records) {
        AtomicWrite write = new AtomicWrite(writes)
                .commit(consumer, results.stream().map(Result::input).toList());
        results.forEach(result -> result.output().forEach(write::add));
        try {
            write.send();
            results.forEach(stored -> records.removeFirst());
        } catch (InvalidRequestException e) {
            if (e.code() != ErrorCode.BATCH_TOO_LARGE || results.size() == 1) {
                throw e;
            }
            write(results.subList(0, results.size() / 2), records);
            write(results.subList(results.size() / 2, results.size()), records);
        }
    }

    private long position(TopicPartition partition) {
        return positions.of(consumer.requireGroup(), partition.topic()).stream()
                .filter(each -> each.topicPartition().equals(partition))
                .mapToLong(GroupPosition::position)
                .findFirst()
                .orElseThrow();
    }
}
