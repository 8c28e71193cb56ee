package io.millrace.client;

import io.millrace.error.ErrorCode;
import io.millrace.v1.CommitPart;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** What a consumer reads in one transaction. Unless that commits, closing returns the consumer to where it began. */
final class TransactionInput implements AutoCloseable {
    private final Consumer consumer;
    private final Positions positions;
    private final LongSupplier nanos;
    private final String group;
    private final @Nullable PollingMember member;
    /** The first offset of each partition that is not known to be committed. */
    private final Map<TopicPartition, Long> starts = new HashMap<>();

    private final Map<TopicPartition, Long> ends = new HashMap<>();
    private List<ConsumerRecord> records = List.of();
    private long polledNanos;

    TransactionInput(Consumer consumer, Positions positions, LongSupplier nanos) {
        this.nanos = nanos;
        this.consumer = consumer;
        this.positions = positions;
        this.group = consumer.requireGroup();
        this.member = consumer.member();
    }

    /** Returns whether there are records. The group then neither commits nor revokes anything until {@link #close}. */
    boolean poll(Duration timeout, int maxRecords) {
        records = List.copyOf(consumer.poll(timeout, maxRecords));
        polledNanos = nanos.getAsLong();
        if (records.isEmpty()) {
            return false;
        }
        records.forEach(one -> starts.putIfAbsent(one.topicPartition(), one.offset()));
        consumer.assignment().forEach(one -> starts.computeIfAbsent(one, consumer::position));
        if (member != null) {
            member.hold(true);
        }
        return true;
    }

    List<ConsumerRecord> records() {
        return records;
    }

    /** Returns the time since the poll returned. */
    long ageNanos() {
        return nanos.getAsLong() - polledNanos;
    }

    void addOffsetsTo(Transaction transaction) {
        starts.forEach((partition, from) -> {
            long to = consumer.position(partition);
            if (to != from) {
                ends.put(partition, to);
                transaction.commitPosition(
                        group,
                        CommitPart.newBuilder()
                                .setTopic(partition.topic())
                                .setPartition(partition.partition())
                                .setOwnerEpoch(consumer.ownerEpoch(partition))
                                .setFrom(from)
                                .setPosition(to)
                                .setLeaderEpoch(-1)
                                .build());
            }
        });
    }

    void committed() {
        starts.clear();
        ends.forEach(consumer::committed);
    }

    /** Returns whether the transaction failed only because its records are no longer this consumer's to process. */
    boolean recover(MillraceException failure) {
        if (failure.code() == ErrorCode.FENCED) {
            return member != null && !records.isEmpty(); // the next poll revokes the partition
        }
        if (failure.code() != ErrorCode.INVALID_POSITION) {
            return false;
        }
        // An earlier transaction with an unknown outcome may have committed.
        Map<TopicPartition, Long> before = Map.copyOf(starts);
        ends.keySet().stream()
                .map(TopicPartition::topic)
                .distinct()
                .flatMap(topic -> positions.of(group, topic).stream())
                .forEach(stored -> starts.computeIfPresent(
                        stored.topicPartition(), (any, start) -> Math.max(start, stored.position())));
        return !starts.equals(before);
    }

    @Override
    public void close() {
        if (member != null) {
            member.hold(false);
        }
        starts.keySet().retainAll(consumer.assignment());
        starts.forEach((partition, start) -> {
            if (consumer.position(partition) != start) {
                consumer.moveTo(partition, start);
            }
        });
    }
}
