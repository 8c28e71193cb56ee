package io.millrace.kafka.api.group;

import io.millrace.kafka.group.state.Snapshot;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.message.ConsumerProtocolAssignment;
import org.apache.kafka.common.message.ConsumerProtocolAssignment.TopicPartition;
import org.apache.kafka.common.protocol.MessageUtil;
import org.jspecify.annotations.Nullable;

/** The subscriptions and assignments of Kafka's consumers. For brokers they are opaque, except for some tools. */
final class ConsumerProtocol {
    private static final String TYPE = "consumer";

    private ConsumerProtocol() {}

    /**
     * Returns which of some topics the members may read: all of them, if a subscription cannot be parsed. Null: the
     * members are no consumers.
     */
    static @Nullable Set<String> subscribed(Snapshot group, Set<String> topics) {
        if (!group.members().isEmpty() && !group.protocolType().equals(TYPE)) {
            return null;
        }
        Set<String> subscribed = new HashSet<>();
        try {
            for (Snapshot.Member one : group.members()) {
                // All versions begin with the version and the array of topics.
                ByteBuffer in = one.metadata(group.protocol()).asReadOnlyByteBuffer();
                in.getShort();
                for (int left = in.getInt(); left != 0; left--) {
                    byte[] name = new byte[in.getShort()];
                    in.get(name);
                    String topic = new String(name, StandardCharsets.UTF_8);
                    if (topics.contains(topic)) {
                        subscribed.add(topic);
                    }
                }
            }
        } catch (BufferUnderflowException | NegativeArraySizeException e) {
            return topics;
        }
        return subscribed;
    }

    /** Returns an assignment of partitions, by topic, as consumers write it. */
    static byte[] assignment(Map<String, ? extends Collection<Integer>> partitions) {
        ConsumerProtocolAssignment assignment = new ConsumerProtocolAssignment();
        new TreeMap<>(partitions)
                .forEach((topic, numbers) -> assignment
                        .assignedPartitions()
                        .add(new TopicPartition()
                                .setTopic(topic)
                                .setPartitions(numbers.stream().sorted().toList())));
        return MessageUtil.toVersionPrefixedBytes((short) 0, assignment);
    }
}
