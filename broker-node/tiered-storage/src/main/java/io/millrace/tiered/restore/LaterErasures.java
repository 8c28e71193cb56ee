package io.millrace.tiered.restore;

import com.google.common.collect.Lists;
import io.millrace.broker.metadata.backup.ErasedTopics;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.objects.format.ManifestId;
import io.millrace.objects.store.ObjectStoreException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The erasures that followed a restore point, and that its restore would undo. Immutable.
 *
 * @param latest the newest metadata of the cluster that took the restore point; null: none is newer than that point
 * @param warnings says if erasures may be missing in that metadata
 */
record LaterErasures(RestorePoint point, @Nullable ClusterImage latest, List<String> warnings) {
    /** Reads the erasures from the newest intact restore point of the same repository. Blocks. */
    static LaterErasures read(RestorePoint point) {
        List<ManifestId> later =
                point.repository().manifests(point.manifest().id().number() + 1).toList();
        List<String> warnings = List.of();
        for (ManifestId id : Lists.reverse(later)) {
            try {
                return new LaterErasures(
                        point, RestorePoint.read(point.repository(), id).image(), warnings);
            } catch (ObjectStoreException e) {
                if (!e.isLoss()) {
                    throw e;
                }
                warnings = List.of("The restore may bring back erased records, because the restore points from number "
                        + id.number() + " on cannot be read. Repeat the latest erasures. " + e.getMessage() + ".");
            }
        }
        return new LaterErasures(point, null, warnings);
    }

    /** Returns those topics of the restore point that have such an erasure. A topic and its restored copies count as one. */
    List<Topic> affected(List<Topic> topics) {
        if (latest == null) {
            return List.of();
        }
        if (areForgotten()) {
            return topics;
        }
        ErasedTopics erasures = latest.backups().erasures();
        Set<UUID> originals = new HashSet<>();
        for (Topic topic : latest.topics().all()) {
            if (isLater(erasures.of(topic.id()))) {
                originals.addAll(topic.formerIds());
            }
        }
        return topics.stream()
                .filter(topic -> Stream.concat(Stream.of(topic.id()), topic.formerIds().stream())
                        .anyMatch(id -> isLater(erasures.of(id)) || originals.contains(id)))
                .toList();
    }

    /** The metadata forgets the erasures before its oldest restore point, but a lock can keep earlier ones. */
    boolean areForgotten() {
        return latest != null
                && point.manifest().id().number() < latest.backups().oldestKept();
    }

    private boolean isLater(ErasedTopics.@Nullable Erasure erasure) {
        return erasure != null && erasure.backup() >= point.manifest().id().number();
    }
}
