package io.millrace.tiered.gc;

import com.google.common.collect.Streams;
import com.google.protobuf.ByteString;
import io.millrace.backup.v1.SnapshotEntry;
import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.objects.format.Manifest;
import io.millrace.objects.format.ObjectId;
import io.millrace.objects.format.Repository;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.snapshot.BlockEntries;
import io.millrace.tiered.repository.OverlappedReads;
import io.millrace.tiered.repository.Repositories;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Frees a full store, in which no new restore point can be written. It finds the packs that contain only records which the
 * cluster has deleted, also if the newest restore point still names them. Blocks.
 *
 * @param number that the cluster's rows use for the repository
 * @param logStarts returns the offset below which the records of a partition are deleted. It never falls
 * @param check throws if the work is to end. Like {@code logStarts}, it runs on any thread
 */
public record DeadPacks(
        Repository repository,
        int number,
        ToLongFunction<PartitionId> logStarts,
        OverlappedReads requests,
        Runnable check) {
    /**
     * Deletes the dead packs that no lock keeps, and returns their size.
     *
     * @param oldest the oldest kept restore point; null: there is none. Locks keep what was restored after it
     * @param confirm returns the metadata. It throws if the copy that the decisions used may be outdated
     */
    public long delete(@Nullable Manifest oldest, Supplier<BackupState> confirm) {
        repository.requireDescription();
        Map<ObjectId, Boolean> named = oldest == null ? Map.of() : areDead(oldest);
        List<Repository.Listed> packs =
                repository.packs().filter(Repository.Listed::complete).toList();
        Iterator<Boolean> verdicts = requests.map(
                packs,
                any -> PackSurvey.INDEX_BYTES,
                pack -> named.containsKey(pack.id()) ? named.get(pack.id()) : isDeadByIndex(pack));
        List<Repository.Listed> dead = new ArrayList<>();
        for (Repository.Listed pack : packs) {
            if (verdicts.next()) {
                dead.add(pack);
            }
        }
        List<ObjectId> locks = new ArrayList<>(repository.lockIds());
        long kept = oldest == null ? 0 : oldest.id().number();
        locks.addAll(CollectionRules.restoreLocks(confirm.get(), kept));
        List<Repository.Listed> unlocked = dead.stream()
                .filter(pack -> !CollectionRules.isLocked(pack.id().number(), locks))
                .toList();
        return Streams.stream(requests.map(unlocked, any -> 0, this::delete))
                .mapToLong(Long::longValue)
                .sum();
    }

    private long delete(Repository.Listed pack) {
        check.run();
        repository.delete(pack.key());
        return pack.size();
    }

    /** Judges the packs that a restore point names. Their indexes would have the former ids of restored topics. */
    private Map<ObjectId, Boolean> areDead(Manifest point) {
        Map<ObjectId, Boolean> areDead = new HashMap<>();
        long[] logStart = new long[1];
        PackUsage.forEachEntry(repository, point, check, entry -> {
            SnapshotEntry.Block block = entry.getBlock();
            if (entry.hasPartition()) {
                logStart[0] = logStart(
                        entry.getPartition().getTopicId(), entry.getPartition().getNumber());
            } else if (entry.hasBlock() && block.getRepository() == number) {
                areDead.merge(
                        Repositories.objectId(BlockEntries.pack(block)),
                        block.getLastOffset() < logStart[0],
                        Boolean::logicalAnd);
            }
        });
        return areDead;
    }

    private boolean isDeadByIndex(Repository.Listed pack) {
        check.run();
        try {
            return repository.packIndex(pack.id(), pack.size()).getBlocksList().stream()
                    .allMatch(block -> block.getLastOffset() < logStart(block.getTopicId(), block.getPartition()));
        } catch (ObjectStoreException e) {
            if (!e.isLoss()) {
                throw e;
            }
            return false;
        }
    }

    private long logStart(ByteString topic, int partition) {
        return logStarts.applyAsLong(new PartitionId(IdBytes.id(topic), partition));
    }
}
