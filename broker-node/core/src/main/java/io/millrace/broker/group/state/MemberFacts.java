package io.millrace.broker.group.state;

import java.util.Set;

/**
 * The properties that a member reports about itself.
 *
 * @param instance a name that survives restarts of the member's process; empty: none
 * @param topics names of the topics that it reads
 * @param handoverNanos how long it may keep a partition after it was asked to release it; 0: no limit
 * @param byLag whether partitions are to be assigned by the number of unread records
 */
public record MemberFacts(
        String instance,
        String clientId,
        String host,
        String rack,
        Set<String> topics,
        long sessionTimeoutNanos,
        long handoverNanos,
        boolean byLag) {
    public MemberFacts {
        topics = Set.copyOf(topics);
    }

    /** Returns an estimate of the heap that a member with these properties occupies. */
    public long heapBytes() {
        long texts = (long) instance.length() + clientId.length() + host.length() + rack.length();
        return 1024
                + 2 * texts
                + topics.stream().mapToLong(topic -> 64 + topic.length()).sum();
    }
}
