package io.millrace.client;

import io.millrace.v1.CommitPart;
import io.millrace.v1.ExpectedEnd;
import io.millrace.v1.PublishRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Writes records to one topic atomically, conditional on log end offsets or together with a group's offsets. If several
 * clients write based on the same state, only one succeeds:
 *
 * <pre>{@code
 * TopicPartition account = client.partitionOf("accounts", key);
 * client.newAtomicWrite()
 *         .ifEndsAt(account, seenEnd)
 *         .add(ProducerRecord.of("accounts", key, withdrawal))
 *         .send();
 * }</pre>
 *
 * <p>All partitions must be in the same shard, or the write is rejected. Use {@link NewTopic#beside} to co-locate two
 * topics. Each write is a single request without batching; for unconditional writes, use a {@link Producer}. An
 * instance is single-use and not thread safe.
 */
public final class AtomicWrite {
    private final AtomicWrites writes;
    private final List<ProducerRecord> records = new ArrayList<>();
    private final Map<TopicPartition, Long> ends = new TreeMap<>();
    private final Map<TopicPartition, CommitPart> positions = new TreeMap<>();
    private @Nullable String topic;
    private @Nullable Consumer reader;

    AtomicWrite(AtomicWrites writes) {
        this.writes = writes;
    }

    /**
     * Adds a record. Without a partition or key, it goes to a partition that has a condition, or to one in the shard of
     * the committed offsets.
     */
    public AtomicWrite add(ProducerRecord record) {
        of(record.topic());
        records.add(record);
        return this;
    }

    /**
     * Requires the partition's log end offset to equal {@code offset}; otherwise nothing is stored. The write must
     * include a record for this partition.
     */
    public AtomicWrite ifEndsAt(TopicPartition partition, long offset) {
        if (offset < 0) {
            throw new IllegalArgumentException("offset must be 0 or more, not " + offset);
        }
        of(partition.topic());
        ends.put(partition, offset);
        return this;
    }

    private void of(String name) {
        if (topic != null && !topic.equals(name)) {
            throw new IllegalArgumentException(
                    "an atomic write is limited to one topic, but both " + topic + " and " + name + " were given");
        }
        topic = name;
    }

    /**
     * Commits the offsets of {@code handled} atomically with the records, for exactly-once processing. Nothing is
     * stored if another member now owns a partition, or if the records were already processed.
     *
     * @param consumer a consumer that has joined a group or claimed partitions
     * @param handled records returned by the consumer; in each partition they must be contiguous and start at the
     *     committed offset
     */
    public AtomicWrite commit(Consumer consumer, List<ConsumerRecord> handled) {
        if (reader != null && reader != consumer) {
            throw new IllegalArgumentException("an atomic write can commit the offsets of only one consumer");
        }
        reader = consumer;
        for (ConsumerRecord record : handled) {
            TopicPartition partition = record.topicPartition();
            CommitPart before = positions.get(partition);
            positions.put(
                    partition,
                    CommitPart.newBuilder()
                            .setTopic(partition.topic())
                            .setPartition(partition.partition())
                            .setOwnerEpoch(consumer.ownerEpoch(partition))
                            .setFrom(before == null ? record.offset() : before.getFrom())
                            .setPosition(record.offset() + 1)
                            .setLeaderEpoch(record.leaderEpoch())
                            .build());
        }
        return this;
    }

    /**
     * Sends the write and blocks until it is fsynced on a majority of replicas, for at most the client's request
     * timeout.
     *
     * @return the metadata of each record, in the order added
     * @throws ConflictException if a log end offset does not match; nothing is stored
     * @throws FencedException if another member now owns a partition; nothing is stored
     * @throws IndeterminateException if the outcome is unknown
     */
    public List<RecordMetadata> send() {
        if (ends.isEmpty() && positions.isEmpty()) {
            throw new IllegalStateException(
                    "an atomic write requires a condition (ifEndsAt) or an offset commit (commit)");
        }
        PublishRequest.Builder request = PublishRequest.newBuilder();
        if (topic != null) {
            request.setTopic(topic);
        }
        ends.forEach((partition, offset) -> request.addExpectedEnds(
                ExpectedEnd.newBuilder().setPartition(partition.partition()).setOffset(offset)));
        Consumer committing = reader;
        if (committing != null) {
            request.setGroup(committing.requireGroup()).addAllPositions(positions.values());
        }
        TopicPartition at =
                (ends.isEmpty() ? positions : ends).keySet().iterator().next();
        List<RecordMetadata> stored = writes.send(request, records, at);
        if (committing != null) {
            positions.forEach((partition, part) -> committing.committed(partition, part.getPosition()));
        }
        return stored;
    }
}
