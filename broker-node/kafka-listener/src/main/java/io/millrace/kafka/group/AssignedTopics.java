package io.millrace.kafka.group;

import com.google.protobuf.ByteString;
import io.millrace.internal.v1.AssignedTopic;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads which partitions the assignments of one group contain, for descriptions of groups. Kafka's consumers write:
 * version i16, then an array of topics, each with its name and an array of partition numbers. Not thread safe.
 */
final class AssignedTopics {
    /** Maximum number of topics in all assignments together. A parsed topic is much larger than its bytes. */
    private static final int MAX_TOPICS = 50_000;

    private static final int MAX_PARTITIONS = 250_000;

    private final String protocolType;
    private int topicsLeft = MAX_TOPICS;
    private int partitionsLeft = MAX_PARTITIONS;

    AssignedTopics(String protocolType) {
        this.protocolType = protocolType;
    }

    /** Returns the partitions by topic; empty: the assignment is too large or has another form, as of Connect. */
    List<AssignedTopic> of(ByteString assignment) {
        if (!protocolType.equals("consumer") || assignment.isEmpty()) {
            return List.of();
        }
        try {
            return read(assignment.asReadOnlyByteBuffer());
        } catch (BufferUnderflowException | IllegalArgumentException e) {
            return List.of();
        }
    }

    private List<AssignedTopic> read(ByteBuffer in) {
        List<AssignedTopic> topics = new ArrayList<>();
        in.getShort();
        for (int left = in.getInt(); left > 0; left--) {
            int length = in.getShort();
            ByteBuffer name = in.slice().limit(length);
            in.position(in.position() + length);
            int numbers = Math.max(0, in.getInt());
            if (topicsLeft == 0 || numbers > partitionsLeft) {
                return List.of();
            }
            topicsLeft--;
            partitionsLeft -= numbers;
            AssignedTopic.Builder topic = AssignedTopic.newBuilder()
                    .setName(StandardCharsets.UTF_8.decode(name).toString());
            for (; numbers > 0; numbers--) {
                topic.addPartitions(in.getInt());
            }
            topics.add(topic.build());
        }
        return topics;
    }
}
