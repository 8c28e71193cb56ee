package io.millrace.kafka.group.state;

import com.google.common.collect.Sets;
import com.google.common.io.ByteArrayDataOutput;
import com.google.common.io.ByteStreams;
import com.google.protobuf.ByteString;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The subscriptions and assignments that consumers embed in the classic protocol. Both begin with a version, and later
 * versions only append fields.
 */
public final class ConsumerProtocol {
    public static final String TYPE = "consumer";

    /** Maximum number of topics and partitions in a list. A parsed element is much larger than its bytes. */
    private static final int MAX_ELEMENTS = 200_000;

    private ConsumerProtocol() {}

    /** @param owned the partitions that a cooperative member continues to read while it joins */
    record Subscribed(Set<String> topics, ByteString userData, Map<String, Set<Integer>> owned) {
        boolean owns(NamedPartition partition) {
            return owned.getOrDefault(partition.topic(), Set.of()).contains(partition.number());
        }
    }

    /** Returns which of some topics a subscription names: all of them, if it cannot be parsed. */
    static Set<String> subscribed(ByteString subscription, Set<String> topics) {
        ByteBuffer in = subscription.asReadOnlyByteBuffer();
        try {
            in.getShort();
            return Sets.intersection(names(in), topics);
        } catch (BufferUnderflowException | IllegalArgumentException e) {
            return topics;
        }
    }

    /** Returns null if the bytes are malformed. */
    static @Nullable Subscribed readSubscription(ByteString bytes) {
        ByteBuffer in = bytes.asReadOnlyByteBuffer();
        try {
            short version = in.getShort();
            Set<String> topics = names(in);
            ByteString userData = userData(in);
            // Some clients write their assignor's version, with the fields of version 0.
            return new Subscribed(topics, userData, version >= 1 && in.hasRemaining() ? partitions(in) : Map.of());
        } catch (BufferUnderflowException | IllegalArgumentException e) {
            return null;
        }
    }

    /**
     * Returns the partitions by topic; null: the bytes are malformed, or contain user data of the assignor.
     *
     * @param ownUserData that of the member's subscription, which librdkafka copies into the assignment
     */
    static @Nullable Map<String, Set<Integer>> readAssignment(ByteString bytes, ByteString ownUserData) {
        if (bytes.isEmpty()) {
            return Map.of();
        }
        ByteBuffer in = bytes.asReadOnlyByteBuffer();
        try {
            in.getShort();
            Map<String, Set<Integer>> partitions = partitions(in);
            ByteString userData = userData(in);
            return userData.isEmpty() || userData.equals(ownUserData) ? partitions : null;
        } catch (BufferUnderflowException | IllegalArgumentException e) {
            return null;
        }
    }

    /** Returns an assignment of partitions, by topic, as consumers write it. */
    public static byte[] assignment(Map<String, ? extends Collection<Integer>> partitions) {
        ByteArrayDataOutput out = ByteStreams.newDataOutput();
        out.writeShort(0);
        out.writeInt(partitions.size());
        new TreeMap<>(partitions).forEach((topic, numbers) -> {
            byte[] name = topic.getBytes(StandardCharsets.UTF_8);
            out.writeShort(name.length);
            out.write(name);
            out.writeInt(numbers.size());
            numbers.stream().sorted().forEach(out::writeInt);
        });
        out.writeInt(-1); // no user data
        return out.toByteArray();
    }

    private static ByteString userData(ByteBuffer in) {
        return ByteString.copyFrom(in, length(Math.max(0, in.getInt()), in.remaining()));
    }

    private static Set<String> names(ByteBuffer in) {
        Set<String> names = new HashSet<>();
        for (int left = length(in.getInt(), MAX_ELEMENTS); left > 0; left--) {
            names.add(name(in));
        }
        return names;
    }

    private static Map<String, Set<Integer>> partitions(ByteBuffer in) {
        Map<String, Set<Integer>> partitions = new HashMap<>();
        int topics = length(Math.max(0, in.getInt()), MAX_ELEMENTS);
        for (int room = MAX_ELEMENTS - topics; topics > 0; topics--) {
            Set<Integer> numbers = partitions.computeIfAbsent(name(in), topic -> new HashSet<>());
            for (int left = length(in.getInt(), room); left > 0; left--, room--) {
                numbers.add(in.getInt());
            }
        }
        return partitions;
    }

    private static String name(ByteBuffer in) {
        byte[] name = new byte[length(in.getShort(), in.remaining())];
        in.get(name);
        return new String(name, StandardCharsets.UTF_8);
    }

    private static int length(int length, int max) {
        if (length < 0 || length > max) {
            throw new IllegalArgumentException("invalid length: " + length);
        }
        return length;
    }
}
