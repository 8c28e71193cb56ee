package io.millrace.replication.apply;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.ShardCommand.OnQueue;
import io.millrace.replication.state.queue.FirstLeases;
import io.millrace.replication.state.queue.OffsetRuns;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.replication.state.queue.QueueChange.Kind;
import io.millrace.replication.state.queue.QueueChange.Retired;
import io.millrace.replication.state.queue.QueueChange.Settlement;
import io.millrace.replication.state.queue.QueueResult;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.LongSupplier;

/**
 * Stores when workers last received or extended leases, which records are in their first lease, and how many orders of
 * operators the queues of a topic have received. The time is that at
 * which this replica last applied such an entry, by its own monotonic clock. So a replica that becomes leader knows
 * which records workers may still hold, and for how long, however often the leader changes. Written by the apply
 * thread, read by any.
 */
public final class LeaseTimes {
    /** The queues of a topic. */
    private static final class OfTopic {
        /** By partition number and queue. */
        private final ConcurrentMap<Integer, Map<UUID, Memory>> memories = new ConcurrentHashMap<>();

        /** When the fences of partitions were lifted, by number. */
        private final ConcurrentMap<Integer, Long> resumedNanos = new ConcurrentHashMap<>();

        private volatile int orders;
        private volatile int holds;

        private void release(UUID queue) {
            memories.values().forEach(queues -> queues.remove(queue));
        }

        private Map<UUID, Memory> of(int number) {
            return memories.getOrDefault(number, Map.of());
        }

        @SuppressWarnings("NonAtomicVolatileUpdate") // there is only one writer
        private void ordered(QueueChange order) {
            orders++;
            if (order instanceof QueueChange.Rewind || (order instanceof QueueChange.Park park && park.key() != null)) {
                holds++;
            }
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

        /** @param formerHorizon from the rows. The leader's value lacks the leases that were in flight with this one */
        synchronized void leased(QueueChange.Lease lease, long formerHorizon) {
            boolean isFirstOfAll = from == FirstLeases.UNKNOWN.from();
            if (lease.first().equals(FirstLeases.UNKNOWN)) { // written by an older version
                from = Math.max(isFirstOfAll ? formerHorizon : from, lease.horizon());
                return;
            }
            first.addAll(lease.first().offsets());
            if (isFirstOfAll) {
                from = formerHorizon;
            }
        }

        synchronized void imported(FirstLeases leases) {
            from = leases.from();
            first.addAll(leases.offsets());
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

    void applied(List<ShardCommand<?>> commands, List<CommandResult> results) {
        for (int i = 0; i < commands.size(); i++) {
            ShardCommand<?> command = commands.get(i);
            if (command instanceof OnQueue queue && results.get(i) instanceof ShardCommand.QueueChanged changed) {
                applied(queue, changed.result());
            } else if (command instanceof ShardCommand.DropPartitions drop) {
                topics.remove(drop.topic());
            }
        }
    }

    private void applied(OnQueue queue, QueueResult result) {
        QueueChange change = queue.change();
        OfTopic topic = topics.get(queue.topic());
        Memory memory = topic == null ? null : topic.of(queue.number()).get(queue.queue());
        if (change instanceof QueueChange.Detach) {
            if (topic != null) {
                topic.release(queue.queue());
            }
        } else if (change instanceof QueueChange.Rest
                || change instanceof QueueChange.Reset
                || change instanceof QueueChange.Import) {
            if (memory != null) {
                memory.rested();
            }
        } else if (change instanceof QueueChange.Retire retire) {
            if (memory != null) {
                memory.retired(retire.records());
            }
        } else if (change instanceof QueueChange.Lease lease) {
            if (result instanceof QueueResult.Leased granted
                    && (lease.horizon() > 0 || !lease.again().isEmpty())) {
                Memory leased = remember(queue.topic(), queue.number(), queue.queue());
                leased.leased(lease, granted.formerHorizon());
                leased.lastNanos = nanos.getAsLong();
            }
        } else if (change instanceof QueueChange.Settle settle) {
            boolean isKept = settle.settlements().stream().anyMatch(one -> one.kind() == Kind.EXTEND);
            Memory settled = memory == null && isKept ? remember(queue.topic(), queue.number(), queue.queue()) : memory;
            if (settled != null) {
                settled.settled(settle.settlements());
                settled.lastNanos = isKept ? nanos.getAsLong() : settled.lastNanos;
            }
        } else if (!(change instanceof QueueChange.Attach)) {
            topics.computeIfAbsent(queue.topic(), any -> new OfTopic()).ordered(change);
        }
    }

    /** Replaces the leases of a partition in transit by those that its source has granted, by queue. */
    void imported(PartitionId partition, Map<UUID, FirstLeases> leases) {
        topics.computeIfAbsent(partition.topic(), any -> new OfTopic()).memories.remove(partition.number());
        leases.forEach((queue, first) ->
                remember(partition.topic(), partition.number(), queue).imported(first));
    }

    /** Counts the end of a fence as an extension of all leases, since workers could not extend them during it. */
    void resumed(List<PartitionId> partitions) {
        long now = nanos.getAsLong();
        for (PartitionId id : partitions) {
            topics.computeIfAbsent(id.topic(), any -> new OfTopic())
                    .resumedNanos
                    .put(id.number(), now);
            memories(id).values().forEach(memory -> memory.lastNanos = now);
        }
    }

    private Map<UUID, Memory> memories(PartitionId partition) {
        OfTopic topic = topics.get(partition.topic());
        return topic == null ? Map.of() : topic.of(partition.number());
    }

    private Memory remember(UUID topic, int number, UUID queue) {
        return topics.computeIfAbsent(topic, any -> new OfTopic())
                .memories
                .computeIfAbsent(number, any -> new ConcurrentHashMap<>())
                .computeIfAbsent(queue, any -> new Memory(nanos.getAsLong()));
    }

    /**
     * Returns how many orders of operators the queues of a topic have received, since this replica was opened. The rows
     * contain what was ordered before the number rises.
     */
    public int orders(UUID topic) {
        OfTopic known = topics.get(topic);
        return known == null ? 0 : known.orders;
    }

    /** As {@link #orders}, for those that hold other messages back: rewinds, and the parking of keys. */
    public int holds(UUID topic) {
        OfTopic known = topics.get(topic);
        return known == null ? 0 : known.holds;
    }

    /**
     * Returns when a worker last received or extended a lease. Entries that were applied before this replica was opened
     * count as applied at that moment.
     */
    public long lastNanos(PartitionId partition, UUID queue) {
        Memory memory = memories(partition).get(queue);
        if (memory != null) {
            return memory.lastNanos;
        }
        OfTopic topic = topics.get(partition.topic());
        return topic == null ? openedNanos : topic.resumedNanos.getOrDefault(partition.number(), openedNanos);
    }

    /** Returns which records are in their first lease. */
    public FirstLeases first(PartitionId partition, UUID queue) {
        Memory memory = memories(partition).get(queue);
        return memory == null ? FirstLeases.UNKNOWN : memory.first();
    }

    /** Returns the first leases of those queues of a partition that this replica knows. */
    public Map<UUID, FirstLeases> first(PartitionId partition) {
        Map<UUID, FirstLeases> leases = new HashMap<>();
        memories(partition).forEach((queue, memory) -> leases.put(queue, memory.first()));
        return leases;
    }
}
