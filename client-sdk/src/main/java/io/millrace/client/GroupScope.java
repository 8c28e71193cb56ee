package io.millrace.client;

import java.util.List;

/** Selects partitions of a group: all of them, those of one topic, or some partitions of one topic. */
public record GroupScope(String topic, List<Integer> partitions) {
    public GroupScope {
        partitions = List.copyOf(partitions);
        if (topic.isEmpty() && !partitions.isEmpty()) {
            throw new IllegalArgumentException("a topic is required when partitions are specified");
        }
    }

    public static GroupScope all() {
        return new GroupScope("", List.of());
    }

    public static GroupScope of(String topic) {
        return new GroupScope(topic, List.of());
    }

    /** Selects partitions of a topic; an empty list selects all of them. */
    public static GroupScope of(String topic, List<Integer> partitions) {
        return new GroupScope(topic, partitions);
    }
}
