package io.millrace.replication.apply;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.ShardCommand.OnQueue;
import io.millrace.replication.state.queue.FirstLeases;
import io.millrace.replication.state.queue.OffsetRuns;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.replication.state.queue.QueueChange.Kind;
import io.millrace.replication.state.queue.QueueChange.Retired;
import io.millrace.replication.state.queue.QueueChange.Settlement;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Stores when workers last received or extended leases, which records are in their first lease, and how many orders of
 * operators the queues of a topic have received. The time is that at
 * which this replica last applied such an entry, by its own monotonic clock. So a replica that becomes leader knows
 * which records workers may still hold, and for how long, however often the leader changes. Written by the apply
 * thread, read by any.
 */
public final class LeaseTimes {
    private record Place(int number, UUID queue) {}

    /** The queues of a topic. */
    private static final class OfTopic {
        private final ConcurrentMap<Place, Memory> memories = new ConcurrentHashMap<>();

        /** When the fences of partitions were lifted, by number. */
        private final ConcurrentMap<Integer, Long> resumedNanos = new ConcurrentHashMap<>();

        private volatile int orders;

        private void release(UUID queue) {
            memories.keySet().removeIf(place -> place.queue().equals(queue));
        }

        @SuppressWarnings("NonAtomicVolatileUpdate") // there is only one writer
        private void ordered() {
            orders++;
        }
    }

    private final LongSupplier nanos;
    private final long openedNanos;
    private final ConcurrentMap<UUID, OfTopic> topics = new ConcurrentHashMap<>();

    /** The leases of a queue on one partition, since this replica was opened. */
    private static final class Memory {
        @GuardedBy("this")
        private final OffsetRuns first = new OffsetRuns();

        private volatile long lastNanos;

        /** Any record below this offset may be in its first lease. */
        @GuardedBy("this")
        private long from = FirstLeases.UNKNOWN.from();

        Memory(long nowNanos) {
            lastNanos = nowNanos;
        }

        synchronized void leased(QueueChange.Lease lease) {
            boolean isFirstOfAll = from == FirstLeases.UNKNOWN.from();
            if (lease.first().equals(FirstLeases.UNKNOWN)) { // written by an older version
                from = isFirstOfAll ? lease.horizon() : Math.max(from, lease.horizon());
                return;
            }
            first.addAll(lease.first().offsets());
            if (isFirstOfAll) {
                from = lease.first().from();
            }
        }

        /** Discards all first leases: no worker holds a record. */
        synchronized void rested() {
            first.clear();
            from = 0;
        }

        synchronized void settled(List<Settlement> settlements) {
            for (Settlement one : settlements) {
                if (one.attempt() == 1 && one.kind() != Kind.EXTEND) {
                    first.remove(one.from(), one.to());
                }
            }
        }

        synchronized void retired(List<Retired> records) {
            records.forEach(one -> first.remove(one.offset(), one.offset() + 1));
        }

        synchronized FirstLeases first() {
            return new FirstLeases(from, first.copy());
        }
    }

    public LeaseTimes(LongSupplier nanos) {
        this.nanos = nanos;
        this.openedNanos = nanos.getAsLong();
    }

    void applied(List<ShardCommand<?>> commands) {
        for (ShardCommand<?> command : commands) {
            if (command instanceof OnQueue queue) {
                applied(queue);
            } else if (command instanceof ShardCommand.DropPartitions drop) {
                topics.remove(drop.topic());
            }
        }
    }

    private void applied(OnQueue queue) {
        Place place = new Place(queue.number(), queue.queue());
        QueueChange change = queue.change();
        OfTopic topic = topics.get(queue.topic());
        Memory memory = topic == null ? null : topic.memories.get(place);
        if (change instanceof QueueChange.Detach) {
            if (topic != null) {
                topic.release(queue.queue());
            }
        } else if (change instanceof QueueChange.Rest || change instanceof QueueChange.Reset) {
            if (memory != null) {
                memory.rested();
            }
        } else if (change instanceof QueueChange.Retire retire) {
            if (memory != null) {
                memory.retired(retire.records());
            }
        } else if (change instanceof QueueChange.Lease lease) {
            if (lease.horizon() > 0 || !lease.again().isEmpty()) {
                Memory leased = remember(queue.topic(), place);
                leased.leased(lease);
                leased.lastNanos = nanos.getAsLong();
            }
        } else if (change instanceof QueueChange.Settle settle) {
            boolean isKept = settle.settlements().stream().anyMatch(one -> one.kind() == Kind.EXTEND);
            Memory settled = memory == null && isKept ? remember(queue.topic(), place) : memory;
            if (settled != null) {
                settled.settled(settle.settlements());
                settled.lastNanos = isKept ? nanos.getAsLong() : settled.lastNanos;
            }
        } else if (!(change instanceof QueueChange.Attach)) {
            topics.computeIfAbsent(queue.topic(), any -> new OfTopic()).ordered();
        }
    }

    /** Counts the end of a fence as a lease of any record: workers may hold leases that another shard has granted. */
    void resumed(List<PartitionId> partitions) {
        long now = nanos.getAsLong();
        partitions.stream()
                .collect(Collectors.groupingBy(
                        PartitionId::topic, Collectors.mapping(PartitionId::number, Collectors.toSet())))
                .forEach((id, numbers) -> {
                    OfTopic topic = topics.computeIfAbsent(id, any -> new OfTopic());
                    numbers.forEach(number -> topic.resumedNanos.put(number, now));
                    topic.memories.keySet().removeIf(place -> numbers.contains(place.number()));
                });
    }

    private Memory remember(UUID topic, Place place) {
        return topics.computeIfAbsent(topic, any -> new OfTopic())
                .memories
                .computeIfAbsent(place, any -> new Memory(nanos.getAsLong()));
    }

    /**
     * Returns how many orders of operators the queues of a topic have received, since this replica was opened. The rows
     * contain what was ordered before the number rises.
     */
    public int orders(UUID topic) {
        OfTopic known = topics.get(topic);
        return known == null ? 0 : known.orders;
    }

    /**
     * Returns when a worker last received or extended a lease. Entries that were applied before this replica was opened
     * count as applied at that moment.
     */
    public long lastNanos(PartitionId partition, UUID queue) {
        Memory memory = memory(partition, queue);
        if (memory != null) {
            return memory.lastNanos;
        }
        OfTopic topic = topics.get(partition.topic());
        return topic == null ? openedNanos : topic.resumedNanos.getOrDefault(partition.number(), openedNanos);
    }

    /** Returns which records are in their first lease. */
    public FirstLeases first(PartitionId partition, UUID queue) {
        Memory memory = memory(partition, queue);
        return memory == null ? FirstLeases.UNKNOWN : memory.first();
    }

    private @Nullable Memory memory(PartitionId partition, UUID queue) {
        OfTopic topic = topics.get(partition.topic());
        return topic == null ? null : topic.memories.get(new Place(partition.number(), queue));
    }
}
