package io.millrace.tiered.gc;

import com.google.common.collect.Iterators;
import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.objects.format.Manifest;
import io.millrace.objects.format.ManifestId;
import io.millrace.objects.format.ObjectId;
import io.millrace.objects.format.Repository;
import io.millrace.objects.format.SnapshotPart;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.storage.PackId;
import io.millrace.tiered.repository.OverlappedReads;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Deletes the objects of a cluster's repository that no kept restore point needs. It keeps no state, so a run that is
 * interrupted is simply repeated. Blocks.
 *
 * @param number that the cluster's rows use for the repository
 * @param check throws if the work is to end. It runs on any thread
 */
public record GarbageCollector(Repository repository, int number, OverlappedReads requests, Runnable check) {
    private static final int PAGE_KEYS = 1_000;

    /**
     * Deletes what precedes a restore point, and returns how many objects that were. Nothing is deleted if the restore
     * point cannot be read.
     *
     * @param commit makes the restore point the oldest kept one in the metadata, and returns that. It throws if another
     *     leader or a clone may be collecting
     */
    public long collect(Manifest oldest, Supplier<BackupState> commit) {
        // An unfinished copy of the repository may lack its locks.
        repository.requireDescription();
        long kept = oldest.id().number();
        PackUsage usage = PackUsage.read(repository, oldest, check);
        Set<ObjectId> parts = oldest.parts().stream().map(SnapshotPart::id).collect(Collectors.toSet());
        var _ = commit.get();

        List<ObjectId> locks = new ArrayList<>(repository.lockIds());
        List<ManifestId> earlier = repository
                .manifests(0)
                .takeWhile(point -> point.number() < kept)
                .filter(point -> !CollectionRules.isLocked(point.number(), locks))
                .toList();
        long deleted = delete(earlier.stream().map(repository::manifestKey));
        // A restore writes its lock, and then checks its manifest. In the opposite order, one of the two sees the
        // other.
        locks.addAll(repository.lockIds());
        // A later collection, or one of a clone, may have passed this restore point, and locks may have gone since.
        locks.addAll(CollectionRules.restoreLocks(commit.get(), kept));
        if (!repository.hasManifest(oldest.id())) {
            throw ObjectStoreException.missing(repository.manifestKey(oldest.id()));
        }
        return deleted
                + deleteUnnamed(
                        repository.packs(),
                        kept,
                        locks,
                        pack -> usage.of(new PackId(number, pack.number(), pack.random())) != null)
                + deleteUnnamed(repository.snapshotParts(), kept, locks, parts::contains);
    }

    private long deleteUnnamed(
            Stream<Repository.Listed> listing, long kept, List<ObjectId> locks, Predicate<ObjectId> isNamed) {
        return delete(listing.takeWhile(object -> object.id().number() < kept)
                .filter(object -> CollectionRules.isCollectable(object.id(), kept, locks)
                        && !(object.complete() && isNamed.test(object.id())))
                .map(Repository.Listed::key));
    }

    /** Deletes several objects at a time, and returns their number when all are deleted. */
    private long delete(Stream<String> keys) {
        long deleted = 0;
        Iterator<List<String>> pages = Iterators.partition(keys.iterator(), PAGE_KEYS);
        while (pages.hasNext()) {
            deleted += Iterators.size(requests.map(pages.next(), key -> 0, key -> {
                check.run();
                repository.delete(key);
                return key;
            }));
        }
        return deleted;
    }
}
