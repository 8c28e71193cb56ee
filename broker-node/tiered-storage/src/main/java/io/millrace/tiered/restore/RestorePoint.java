package io.millrace.tiered.restore;

import com.google.common.collect.Iterators;
import com.google.common.collect.Lists;
import io.millrace.backup.v1.SnapshotEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.snapshot.MetadataSnapshot;
import io.millrace.broker.name.QualifiedName;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.objects.format.Manifest;
import io.millrace.objects.format.ManifestId;
import io.millrace.objects.format.Repository;
import io.millrace.objects.format.SnapshotPart;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.protocol.Faults;
import io.millrace.protocol.UnknownFields;
import io.millrace.replication.state.snapshot.EntryValidation;
import io.millrace.replication.state.snapshot.SnapshotMerge;
import java.time.Instant;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A restore point with its metadata. Immutable. Methods block on the object store, and throw its exceptions.
 *
 * @param image the source cluster's metadata, without brokers
 */
record RestorePoint(Repository repository, Manifest manifest, ClusterImage image) {

    static RestorePoint read(Repository repository, ManifestId id) {
        Manifest manifest = repository.manifest(id);
        return new RestorePoint(repository, manifest, MetadataSnapshot.read(entries(repository, manifest.metadata())));
    }

    /**
     * The newest intact restore point of a repository.
     *
     * @param damage says which later ones cannot be read; null: there are none
     */
    record Newest(RestorePoint point, @Nullable String damage) {}

    /** Returns the newest intact restore point of the same repository, which may be this one. */
    Newest newest() {
        String damage = null;
        for (ManifestId id :
                Lists.reverse(repository.manifests(manifest.id().number() + 1).toList())) {
            try {
                return new Newest(read(repository, id), damage);
            } catch (ObjectStoreException e) {
                if (!e.isLoss()) {
                    throw e;
                }
                damage = "the restore points from number " + id.number() + " on cannot be read. " + e.getMessage();
            }
        }
        return new Newest(this, damage);
    }

    /**
     * Returns the last intact restore point of the same repository before a topic was deleted, which may be this one. It
     * steps back from the newest one by growing distances, and then bisects. So it can miss a short life of the topic.
     */
    RestorePoint lastWith(QualifiedName topic) {
        List<ManifestId> later =
                repository.manifests(manifest.id().number() + 1).toList();
        RestorePoint last = this;
        for (int from = 0, to = later.size(); from < to; ) {
            int probe = Math.max((from + to) >>> 1, to - Math.max(1, later.size() - to));
            RestorePoint point = readUnlessLost(later.get(probe));
            if (point != null && point.image.topic(topic) != null) {
                last = point;
                from = probe + 1;
            } else {
                to = probe;
            }
        }
        return last;
    }

    private @Nullable RestorePoint readUnlessLost(ManifestId id) {
        try {
            return read(repository, id);
        } catch (ObjectStoreException e) {
            if (!e.isLoss()) {
                throw e;
            }
            return null;
        }
    }

    /** Returns whether a cluster has written this restore point. */
    boolean isOf(ClusterImage cluster) {
        return Objects.equals(image.clusterId(), cluster.clusterId());
    }

    Instant time() {
        return Instant.ofEpochMilli(manifest.id().timeMillis());
    }

    /** Returns the repository that the blocks of this restore point mean by a number. */
    Repository repository(int number) {
        String id = manifest.repositories().get(number);
        if (id == null) {
            throw invalid("its manifest does not name repository " + number);
        }
        return new Repository(repository.store(), id);
    }

    /** Passes on the entries of a shard at this restore point. All are valid. */
    void read(Manifest.ShardSnapshot shard, Consumer<SnapshotEntry> out) {
        SnapshotMerge.merge(entries(repository, shard.full()), entries(repository, shard.differential()), entry -> {
            if (!EntryValidation.isValid(entry)) {
                throw invalid("the snapshot of shard " + shard.shard() + " has an invalid entry of type "
                        + entry.getEntryCase());
            }
            out.accept(entry);
        });
    }

    FaultException invalid(String reason) {
        return Faults.failed(
                ErrorCode.CORRUPT,
                "backup",
                "Cannot use " + this + ": " + reason + ". Choose an earlier one with --at.");
    }

    private static Iterator<SnapshotEntry> entries(Repository repository, List<SnapshotPart> parts) {
        return Iterators.transform(repository.readSnapshot(parts, SnapshotEntry.parser()), entry -> {
            if (UnknownFields.find(entry) != null) {
                throw Faults.failed(
                        ErrorCode.NEWER_FORMAT,
                        "backup",
                        "The restore point contains data that this release does not support. Upgrade the brokers.");
            }
            return entry;
        });
    }

    @Override
    public String toString() {
        return "restore point " + manifest.id().number() + " (" + time() + ") of repository " + repository.id();
    }
}
