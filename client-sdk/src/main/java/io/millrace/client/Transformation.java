package io.millrace.client;

import io.millrace.error.ErrorCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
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
     * Transforms the records of one {@link Consumer#poll}. Safe to call again after any exception: only the records
     * whose results were not stored are read again.
     *
     * @return the number of input records processed and committed
     */
    public int run(Duration timeout) {
        Map<TopicPartition, List<ConsumerRecord>> open = new LinkedHashMap<>();
        for (ConsumerRecord record : consumer.poll(timeout)) {
            open.computeIfAbsent(record.topicPartition(), partition -> new ArrayList<>())
                    .add(record);
        }
        int settled = 0;
        try {
            for (Iterator<Map.Entry<TopicPartition, List<ConsumerRecord>>> each =
                            open.entrySet().iterator();
                    each.hasNext(); ) {
                Map.Entry<TopicPartition, List<ConsumerRecord>> next = each.next();
                settled += transform(next.getKey(), next.getValue());
                each.remove();
            }
        } finally {
            open.forEach((partition, records) ->
                    consumer.seek(partition, records.get(0).offset()));
        }
        return settled;
    }

    private int transform(TopicPartition partition, List<ConsumerRecord> records) {
        AtomicWrite write = new AtomicWrite(writes).commit(consumer, records);
        records.forEach(record -> change.apply(record).forEach(write::add));
        try {
            write.send();
            return records.size();
        } catch (FencedException e) {
            if (consumer.member() == null) {
                throw e;
            }
            // Another member owns the partition; the next poll revokes it from this consumer.
            return 0;
        } catch (InvalidRequestException e) {
            if (e.code() != ErrorCode.INVALID_POSITION) {
                throw e;
            }
            // An earlier request with an unknown result has been stored after all.
            consumer.seek(partition, position(partition));
            return 0;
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
