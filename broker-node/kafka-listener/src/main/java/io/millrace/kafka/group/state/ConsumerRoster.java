package io.millrace.kafka.group.state;

import com.google.common.collect.Sets;
import io.millrace.kafka.fault.KafkaError;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The members of a {@link ConsumerGroup}, with their timeouts and the partitions that they hold. */
final class ConsumerRoster {
    static final long NEVER = Long.MAX_VALUE;

    private final Map<String, Entry> byId = new LinkedHashMap<>();
    private final Map<String, Entry> byInstance = new HashMap<>();
    private final Set<NamedPartition> held = new HashSet<>();
    private long heapBytes;
    private long storedBytes;

    /** A member with the state that is not replicated. */
    static final class Entry {
        private ConsumerMember member;
        private boolean hasTarget;
        long lastRequest;

        /** Whether the member has listed exactly its assigned partitions. Until then, each response repeats them. */
        boolean isAcknowledged;

        /** Until this time, a list of partitions is ignored if it may acknowledge an earlier assignment. */
        long lateAckDeadline = NEVER;

        /** When the member is removed, unless it has released partitions, or has joined or synced if it is classic. */
        long deadline = NEVER;

        private Entry(ConsumerMember member, long now) {
            this.member = member;
            this.lastRequest = now;
        }

        ConsumerMember member() {
            return member;
        }

        /** Whether the member holds exactly the partitions of its target. */
        boolean hasTarget() {
            return hasTarget;
        }

        /** Starts the rebalance timeout, unless it is running. */
        void startDeadline(long now) {
            deadline = Math.min(
                    deadline,
                    now + TimeUnit.MILLISECONDS.toNanos(member.client().rebalanceMillis()));
        }

        long expiry() {
            return Math.min(
                    deadline,
                    lastRequest + TimeUnit.MILLISECONDS.toNanos(member.client().sessionMillis()));
        }
    }

    List<Entry> all() {
        return List.copyOf(byId.values());
    }

    int size() {
        return byId.size();
    }

    long heapBytes() {
        return heapBytes;
    }

    long storedBytes() {
        return storedBytes;
    }

    boolean isHeld(NamedPartition partition) {
        return held.contains(partition);
    }

    /** Returns a member by its instance name if one is given, and otherwise by its id. */
    @Nullable
    Entry find(String id, String instance) {
        return instance.isEmpty() ? byId.get(id) : byInstance.get(instance);
    }

    /** Returns why a request with this identity is refused; 0: it is that of a member. */
    short error(String id, String instance) {
        Entry found = find(id, instance);
        if (found == null) {
            return KafkaError.UNKNOWN_MEMBER_ID;
        }
        return found.member.id().equals(id) ? KafkaError.NONE : KafkaError.FENCED_INSTANCE_ID;
    }

    /**
     * Whether a heartbeat omits a partition that its member may be about to take, and that another member waits for. A
     * client acknowledges one assignment, and then applies the next one that it has already received.
     */
    boolean isLateAck(Entry entry, ConsumerHeartbeat beat) {
        OwnedPartitions holding = entry.member().holding();
        if (beat.epoch() == ConsumerHeartbeat.JOIN
                || entry.isAcknowledged
                || !holding.revoking().isEmpty()) {
            return false;
        }
        Set<NamedPartition> omitted = Sets.difference(
                        holding.assigned().keySet(), entry.member().wanted())
                .stream()
                .filter(one -> !beat.mayOwn(one))
                .collect(Collectors.toSet());
        return !omitted.isEmpty()
                && byId.values().stream()
                        .flatMap(one -> one.member().wanted().stream())
                        .anyMatch(omitted::contains);
    }

    Entry add(ConsumerMember member, long now) {
        Entry entry = new Entry(member, now);
        index(entry);
        return entry;
    }

    void update(Entry entry, ConsumerMember member) {
        remove(entry);
        entry.member = member;
        index(entry);
    }

    void remove(Entry entry) {
        ConsumerMember member = entry.member;
        byId.remove(member.id());
        byInstance.remove(member.client().instance());
        member.holding().all().forEach(held::remove);
        heapBytes -= member.heapBytes();
        storedBytes -= member.storedBytes();
    }

    private void index(Entry entry) {
        ConsumerMember member = entry.member;
        byId.put(member.id(), entry);
        if (!member.client().instance().isEmpty()) {
            byInstance.put(member.client().instance(), entry);
        }
        held.addAll(member.holding().all());
        heapBytes += member.heapBytes();
        storedBytes += member.storedBytes();
        entry.hasTarget = member.holding().revoking().isEmpty()
                && member.holding().assigned().keySet().equals(member.wanted());
    }
}
