package io.millrace.tiered.read;

import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.verify.BlockCheck;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.DamagedRun;
import io.millrace.objects.format.Repository;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.replication.extent.ExtentReader.Damage;
import io.millrace.replication.extent.ScanVisitor;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.Partition;
import io.millrace.storage.PackId;
import io.millrace.storage.index.ExtentRow;
import io.millrace.tiered.repository.JobRetries;
import io.millrace.tiered.repository.OverlappedReads;
import io.millrace.tiered.repository.PackState;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * Reports each block of a shard that the object store lacks or has damaged. If its records are still local, the block is
 * dropped, so that the next backup uploads them again. It needs memory for one number for each pack of the shard.
 */
public final class BlockVerification implements BlockCheck {
    private final StoredBlocks store;
    private final OverlappedReads reads;
    private final AtomicLong damagedBlocks = new AtomicLong();

    public BlockVerification(StoredBlocks store, OverlappedReads reads) {
        this.store = store;
        this.reads = reads;
    }

    @Override
    public void run(
            Shard shard, List<Partition> partitions, boolean deep, ScanVisitor pace, Consumer<DamagedRun> damaged) {
        try {
            Run run = new Run(shard, pace, damaged);
            if (deep) {
                run.read(partitions);
            } else {
                run.compareSizes(partitions);
            }
        } catch (ObjectStoreException e) {
            throw e.asFault();
        }
    }

    /** Returns how many damaged blocks were found since the start. */
    public long damagedBlocks() {
        return damagedBlocks.get();
    }

    private final class Run {
        private final Shard shard;
        private final ScanVisitor pace;
        private final Consumer<DamagedRun> damaged;
        private final JobRetries retries;

        Run(Shard shard, ScanVisitor pace, Consumer<DamagedRun> damaged) {
            this.shard = shard;
            this.pace = pace;
            this.damaged = damaged;
            this.retries = JobRetries.whileWanted(() -> pace.next(0));
        }

        void compareSizes(List<Partition> partitions) {
            Map<PackId, Long> suspects = new HashMap<>();
            for (Partition partition : partitions) {
                shard.blockIndex()
                        .all(partition.handle())
                        .forEach(block ->
                                suspects.merge(block.location().pack(), PackState.neededSize(block), Math::max));
            }
            for (int repository : suspects.keySet().stream()
                    .map(PackId::repository)
                    .distinct()
                    .toList()) {
                removeListed(repository, suspects);
            }
            Map<PackId, Long> sizes = new HashMap<>();
            for (Partition partition : suspects.isEmpty() ? List.<Partition>of() : partitions) {
                for (ExtentRow block : shard.blockIndex().all(partition.handle())) {
                    PackId pack = block.location().pack();
                    if (suspects.containsKey(pack) && pace.next(0)) {
                        long size = sizes.computeIfAbsent(pack, store::size);
                        PackState state = PackState.of(size, block);
                        if (state != PackState.PRESENT) {
                            String reason = state == PackState.MISSING
                                    ? "the pack does not exist"
                                    : "the pack has only " + size + " bytes";
                            report(partition, block, StoredBlocks.lost(block, reason));
                        }
                    }
                }
            }
        }

        /** Removes the packs that a listing shows with at least the size that they need. */
        private void removeListed(int repository, Map<PackId, Long> needed) {
            Iterator<Repository.Listed> listing =
                    store.repositories().apply(repository).packs().iterator();
            while (!needed.isEmpty() && listing.hasNext() && pace.next(0)) {
                Repository.Listed pack = listing.next();
                if (pack.complete()) {
                    needed.computeIfPresent(
                            new PackId(repository, pack.id().number(), pack.id().random()),
                            (id, size) -> PackState.of(pack.size(), size) == PackState.PRESENT ? null : size);
                }
            }
        }

        void read(List<Partition> partitions) {
            BlockReadBack readBack = new BlockReadBack(store, shard);
            Map<PackId, String> indexes = new HashMap<>();
            for (Partition partition : partitions) {
                List<ExtentRow> blocks = shard.blockIndex().all(partition.handle());
                Iterator<Optional<Damage>> results = reads.map(
                        blocks, ExtentRow::length, block -> Optional.ofNullable(readBack.damage(block)), retries);
                for (ExtentRow block : blocks) {
                    if (!pace.next(block.length())) {
                        return;
                    }
                    Damage damage = results.next().orElse(null);
                    if (damage == null) {
                        String reason = indexes.computeIfAbsent(
                                block.location().pack(),
                                pack -> retries.run(() -> Objects.requireNonNullElse(store.indexDamage(pack), "")));
                        damage = reason.isEmpty()
                                ? null
                                : new Damage(
                                        block.baseOffset(),
                                        block.baseOffset(),
                                        0,
                                        reason + ". The block itself is readable");
                    }
                    if (damage != null) {
                        report(partition, block, damage);
                    }
                }
            }
        }

        private void report(Partition partition, ExtentRow block, Damage damage) {
            String outlook;
            if (shard.blockIndex().isUploaded(block) && drop(block)) {
                outlook = "The records are still on the brokers, and the next backup uploads them again.";
            } else if (shard.blockIndex().isUploaded(block)) {
                outlook = "The records are still on the brokers. Run the verification again to have them uploaded.";
            } else if (shard.blockIndex().isOffloaded(block)) {
                outlook = "The records are offloaded: put the pack back from a copy of the object store.";
            } else {
                return; // deleted or replaced meanwhile
            }
            damagedBlocks.incrementAndGet();
            damaged.accept(DamagedRun.newBuilder()
                    .setTopicId(IdBytes.of(partition.id().topic()))
                    .setNumber(partition.id().number())
                    .setFrom(damage.from())
                    .setTo(damage.to())
                    .setBaseOffset(block.baseOffset())
                    .setLastOffset(block.lastOffset())
                    .setPack(store.key(block.location().pack()))
                    .setPosition((long) block.location().position() + damage.position())
                    .setReason(damage.reason() + ". " + outlook)
                    .build());
        }

        /** False: this broker does not lead the shard any more, or the block has changed. */
        private boolean drop(ExtentRow block) {
            try {
                return shard.blockCommands().drop(List.of(block)) > 0;
            } catch (FaultException e) {
                return false;
            }
        }
    }
}
