package io.millrace.tiered.read;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicConfig.Tiering;
import io.millrace.broker.metadata.topic.TopicConfigs;
import io.millrace.broker.periodic.TaskFailures;
import io.millrace.replication.reassignment.Rewrites;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.Retention;
import io.millrace.replication.state.row.PartitionRow;
import io.millrace.replication.state.tier.Evictions;
import io.millrace.storage.PackId;
import io.millrace.storage.Rows;
import io.millrace.storage.index.ExtentRow;
import io.millrace.tiered.repository.OverlappedReads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.IntToLongFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the local bytes of uploaded blocks, in the shards that this broker leads: those beyond the local retention, and
 * the oldest ones while the disk of a replica is nearly full. It first reads each block back from the store. Used by one
 * thread; the totals are for any thread.
 */
public final class Evictor {
    /** The pause between two runs, unless backups are more frequent. */
    public static final Duration INTERVAL = Duration.ofSeconds(5);

    /** The time that the cleaners need to free the space of evicted blocks. Until then a disk appears just as full. */
    private static final long CLEANING_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** No further pack is read back after this time, because reassignments and the other shards wait meanwhile. */
    private static final long READ_BACK_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final Logger LOG = LoggerFactory.getLogger(Evictor.class);
    private static final int PARTITIONS_AT_ONCE = 10_000;
    private static final int BLOCKS_AT_ONCE = 10_000;

    private final Supplier<ClusterImage> image;
    private final TopicConfigs configs;
    private final BooleanSupplier isUsable;
    private final StoredBlocks store;
    private final OverlappedReads reads;
    private final IntToLongFunction excessBytes;
    private final TaskFailures failures;
    private final LongSupplier nanos;
    private final Map<Shard, LedShard> led = new HashMap<>();
    private final AtomicLong evictedBytes = new AtomicLong();
    private final AtomicLong droppedBlocks = new AtomicLong();

    /**
     * @param isUsable whether the cluster may rely on its repository
     * @param excessBytes returns by how much the disk of a broker is too full; may block
     */
    public Evictor(
            Supplier<ClusterImage> image,
            TopicConfigs configs,
            BooleanSupplier isUsable,
            StoredBlocks store,
            OverlappedReads reads,
            IntToLongFunction excessBytes,
            TaskFailures failures,
            LongSupplier nanos) {
        this.image = image;
        this.configs = configs;
        this.isUsable = isUsable;
        this.store = store;
        this.reads = reads;
        this.excessBytes = excessBytes;
        this.failures = failures;
        this.nanos = nanos;
    }

    /**
     * Evicts what is due in those of the shards that this broker leads. They take turns until none has a backlog. A shard
     * that fails does not affect the others.
     */
    public void run(Supplier<List<Shard>> shards, BooleanSupplier isStopped) {
        boolean hasBacklog = true;
        while (hasBacklog && !isStopped.getAsBoolean()) {
            hasBacklog = takeTurns(shards.get());
        }
    }

    private boolean takeTurns(List<Shard> shards) {
        List<Shard> leading =
                shards.stream().filter(shard -> shard.leadership().leading()).toList();
        led.keySet().retainAll(leading);
        Map<Integer, Long> excess = new HashMap<>();
        boolean hasBacklog = false;
        for (Shard shard : leading) {
            if (isUsable.getAsBoolean()) {
                hasBacklog |= led.computeIfAbsent(shard, LedShard::new).run(excess);
            }
        }
        return hasBacklog;
    }

    public long evictedBytes() {
        return evictedBytes.get();
    }

    /** Returns how many blocks were missing or damaged in the store when they were to be evicted. */
    public long droppedBlocks() {
        return droppedBlocks.get();
    }

    private boolean hasPassed(long timeNanos) {
        return nanos.getAsLong() - timeNanos >= 0;
    }

    private Tiering settings(UUID id) {
        Topic topic = image.get().topic(id);
        return Tiering.effective(topic == null ? Map.of() : topic.config());
    }

    private boolean offloads(UUID id) {
        Topic topic = image.get().topic(id);
        return topic != null && configs.of(topic).offloads();
    }

    private final class LedShard {
        private final Shard shard;
        private Iterator<Partition> round = List.<Partition>of().iterator();
        private long cleanedAt = nanos.getAsLong();

        LedShard(Shard shard) {
            this.shard = shard;
        }

        /**
         * Returns whether the shard has a backlog.
         *
         * @param excess of the brokers that were queried in these turns
         */
        boolean run(Map<Integer, Long> excess) {
            try {
                if (hasPassed(cleanedAt)) {
                    evictOldest(share(excess));
                }
                boolean hasBacklog = mayApplyRetention() && evictBeyondRetention();
                if (failures.succeeded(shard.id())) {
                    LOG.info("Offloading of shard {} has resumed", shard.id());
                }
                return hasBacklog;
            } catch (RuntimeException e) {
                String reason = String.valueOf(e.getMessage());
                if (failures.failed(shard.id(), reason)) {
                    LOG.warn("Failed to offload records of shard {}; will retry: {}", shard.id(), reason);
                }
                return false;
            }
        }

        /** Returns the bytes that this shard has to free. The shards of a broker divide its excess equally. */
        private long share(Map<Integer, Long> excess) {
            Map<Integer, ShardEntry> all = image.get().shards();
            ShardEntry entry = all.get(shard.id());
            long most = 0;
            for (int broker : entry == null ? List.<Integer>of() : entry.replicas()) {
                long bytes = excess.computeIfAbsent(broker, excessBytes::applyAsLong);
                if (bytes > 0) {
                    long shards = all.values().stream()
                            .filter(one -> one.kind() == ShardEntry.Kind.DATA
                                    && one.replicas().contains(broker))
                            .count();
                    most = Math.max(most, bytes / Math.max(1, shards) + 1);
                }
            }
            return most;
        }

        private void evictOldest(long bytes) {
            long total = 0;
            long deadline = nanos.getAsLong() + READ_BACK_NANOS;
            while (total < bytes && !hasPassed(deadline) && isUsable.getAsBoolean()) {
                long wanted = bytes - total;
                List<ExtentRow> oldest = shard.blockIndex()
                        .read(rows -> Evictions.oldest(
                                rows,
                                shard.table()
                                        .written(Evictor.this::offloads)
                                        .map(partition -> withoutExpired(rows, partition))
                                        .toList(),
                                wanted,
                                BLOCKS_AT_ONCE));
                long evicted = evict(oldest, isUsable, deadline);
                if (evicted == 0) {
                    break;
                }
                total += evicted;
            }
            if (total > 0) {
                boolean isUnfinished = total < bytes && hasPassed(deadline);
                cleanedAt = nanos.getAsLong() + (isUnfinished ? 0 : CLEANING_NANOS);
                LOG.info(
                        "Offloaded {} bytes of shard {}, because the disk of a replica is nearly full",
                        total,
                        shard.id());
            }
        }

        /** An eviction would make a running deep verification inconclusive. */
        private boolean mayApplyRetention() {
            return isUsable.getAsBoolean() && !shard.starts().isHeld();
        }

        /** Returns whether it has made progress, and has reached a limit of the turn. */
        private boolean evictBeyondRetention() {
            try (Rewrites.Rewrite _ = shard.reassignments().rewrites().begin(partition -> true)) {
                List<ExtentRow> due = beyondRetention();
                long deadline = nanos.getAsLong() + READ_BACK_NANOS;
                return evict(due, this::mayApplyRetention, deadline) > 0
                        && (hasPassed(deadline) || due.size() >= BLOCKS_AT_ONCE);
            }
        }

        /** Checks the next partitions of a round through all that have a local retention. */
        private List<ExtentRow> beyondRetention() {
            if (!round.hasNext()) {
                round = shard.table()
                        .written(topic -> offloads(topic) && settings(topic).hasLocalRetention())
                        .iterator();
            }
            return !round.hasNext() ? List.of() : shard.blockIndex().read(this::beyondRetention);
        }

        private List<ExtentRow> beyondRetention(Rows rows) {
            long now = shard.time().nowMillis();
            Map<UUID, Tiering> limits = new HashMap<>();
            List<ExtentRow> blocks = new ArrayList<>();
            for (int i = 0; i < PARTITIONS_AT_ONCE && blocks.size() < BLOCKS_AT_ONCE && round.hasNext(); i++) {
                Partition partition = PartitionRow.get(rows, round.next().handle());
                // An eviction would cancel a reassignment.
                if (partition != null && !image.get().layout().isReassigning(partition.id())) {
                    Tiering limit = limits.computeIfAbsent(partition.id().topic(), Evictor.this::settings);
                    blocks.addAll(Evictions.beyondRetention(
                            rows,
                            withoutExpired(rows, partition),
                            limit.localMillis() == Retention.UNLIMITED ? Long.MIN_VALUE : now - limit.localMillis(),
                            limit.localBytes() == Retention.UNLIMITED ? Long.MAX_VALUE : limit.localBytes(),
                            BLOCKS_AT_ONCE - blocks.size()));
                }
            }
            return blocks;
        }

        private Partition withoutExpired(Rows rows, Partition partition) {
            return Evictions.withoutExpired(
                    rows,
                    partition,
                    shard.starts().limits(partition.id()),
                    shard.starts().queues(partition.id()),
                    shard.starts().nowMillis());
        }

        /** Evicts blocks, those of the oldest packs first, until the deadline. Returns the bytes of the evicted ones. */
        private long evict(List<ExtentRow> blocks, BooleanSupplier mayEvict, long deadline) {
            blocks.stream()
                    .map(block -> block.location().pack().repository())
                    .distinct()
                    .forEach(number -> store.repositories().apply(number).requireDescription());
            Map<PackId, List<ExtentRow>> byPack = blocks.stream()
                    .sorted(Comparator.comparingLong(
                            block -> block.location().pack().backup()))
                    .collect(Collectors.groupingBy(
                            block -> block.location().pack(), LinkedHashMap::new, Collectors.toList()));
            Iterator<Set<ExtentRow>> readBack = new BlockReadBack(store, shard).intact(byPack.values(), reads);
            long bytes = 0;
            for (List<ExtentRow> ofPack : byPack.values()) {
                Set<ExtentRow> intact = readBack.next();
                if (!mayEvict.getAsBoolean()) {
                    break;
                }
                drop(ofPack.stream().filter(block -> !intact.contains(block)).toList());
                bytes += deleteLocalBytes(ofPack.stream()
                        .filter(intact::contains)
                        .filter(this::mayLeave)
                        .toList());
                if (hasPassed(deadline)) {
                    break;
                }
            }
            return bytes;
        }

        /** The topic's setting may have changed while the block was read back. */
        private boolean mayLeave(ExtentRow block) {
            return shard.blockIndex().read(rows -> {
                Partition partition = PartitionRow.get(rows, block.partition());
                return partition != null && offloads(partition.id().topic());
            });
        }

        private long deleteLocalBytes(List<ExtentRow> stored) {
            int evicted = shard.blockCommands().evict(stored);
            long bytes = (evicted == stored.size()
                            ? stored.stream()
                            : stored.stream().filter(shard.blockIndex()::isOffloaded))
                    .mapToLong(ExtentRow::length)
                    .sum();
            evictedBytes.addAndGet(bytes);
            return bytes;
        }

        private void drop(List<ExtentRow> missing) {
            int dropped = shard.blockCommands().drop(missing);
            if (dropped > 0) {
                droppedBlocks.addAndGet(dropped);
                LOG.warn(
                        "{} blocks of shard {} are missing or damaged in the object store, for example in {}. Their records are still"
                                + " local, and the next backup uploads them again. Check the lifecycle rules of the bucket",
                        dropped,
                        shard.id(),
                        store.key(missing.get(0).location().pack()));
            }
        }
    }
}
