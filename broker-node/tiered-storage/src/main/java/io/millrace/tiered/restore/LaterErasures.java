package io.millrace.tiered.restore;

import com.google.common.collect.Iterables;
import io.millrace.broker.metadata.backup.ErasedTopics;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Formats.Capability;
import io.millrace.broker.metadata.image.Topic;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The erasures that followed a restore point, and that its restore would undo. Immutable.
 *
 * @param areForgotten whether the restore point has expired. The metadata forgets the erasures before its oldest restore
 *     point, but a lock can keep earlier ones
 * @param gap says from when on erasures are unknown; null: the histories are complete
 */
record LaterErasures(
        RestorePoint point,
        List<History> histories,
        boolean areForgotten,
        @Nullable String gap) {
    /** Metadata that has recorded erasures. Those from a backup number on followed the restore point. */
    record History(ClusterImage image, long fromNumber) {
        boolean hasErasure(UUID topic) {
            ErasedTopics.Erasure erasure = image.backups().erasures().of(topic);
            return erasure != null && erasure.backup() >= fromNumber;
        }
    }

    /** Returns the erasures after a restore point of the cluster's current repository, which its metadata has. */
    static LaterErasures own(RestorePoint point, ClusterImage own) {
        return new LaterErasures(point, List.of(new History(own, number(point))), hasExpired(point, own), null);
    }

    /**
     * Returns the erasures after a restore point of another repository: those in its newest intact restore point, and those
     * of this cluster if it has left that repository or restored from it. Blocks.
     */
    static LaterErasures read(RestorePoint point, ClusterImage own) {
        RestorePoint.Newest found = point.newest();
        RestorePoint newest = found.point();
        String reason = found.damage();
        if (reason == null && !newest.image().has(Capability.COPIED_ERASURES)) {
            reason =
                    "the source cluster ran a release before 0.6, or had not finalized its upgrade, so its erasures may be in no restore point";
        }
        List<History> histories = new ArrayList<>();
        if (number(newest) > number(point)) {
            histories.add(new History(newest.image(), number(point)));
        }
        if (own.backups().repositories().stream()
                .anyMatch(id -> id.toString().equals(point.repository().id()))) {
            // Numbers rise across the repositories of a cluster. Those of another cluster cannot be compared.
            boolean isFormer = Objects.equals(own.clusterId(), point.image().clusterId());
            histories.add(new History(own, isFormer ? number(point) : 0));
        }
        return new LaterErasures(
                point,
                histories,
                hasExpired(point, newest.image()),
                reason == null
                        ? null
                        : "The restore may bring back erased records. Repeat the erasures that ended after "
                                + newest.time() + ". They may be unknown, because " + reason + ".");
    }

    private static long number(RestorePoint point) {
        return point.manifest().id().number();
    }

    private static boolean hasExpired(RestorePoint point, ClusterImage latest) {
        return number(point) < latest.backups().oldestKept();
    }

    /** Returns those topics of the restore point that have such an erasure. A topic and its restored copies count as one. */
    List<Topic> affected(List<Topic> topics) {
        if (areForgotten) {
            return topics;
        }
        Set<UUID> originals = new HashSet<>();
        for (History history : histories) {
            for (Topic topic : knownTopics(history)) {
                if (history.hasErasure(topic.id())) {
                    originals.addAll(topic.formerIds());
                }
            }
        }
        return topics.stream()
                .filter(topic -> Stream.concat(Stream.of(topic.id()), topic.formerIds().stream())
                        .anyMatch(id ->
                                originals.contains(id) || histories.stream().anyMatch(one -> one.hasErasure(id))))
                .toList();
    }

    private Iterable<Topic> knownTopics(History history) {
        return Iterables.concat(
                history.image().topics().all(), point.image().topics().all());
    }

    /** Returns the reasons why {@link #affected} may miss an erasure. */
    List<String> warnings() {
        List<String> warnings = new ArrayList<>();
        if (gap != null) {
            warnings.add(gap);
        }
        if (histories.stream().anyMatch(this::hasErasureInUnknownTopic)) {
            warnings.add("Records were erased from a topic that has since been deleted. If it was a restored copy, the"
                    + " restore may bring them back. Repeat its erasures.");
        }
        return warnings;
    }

    /** The metadata does not say from which topic a deleted one was restored. */
    private boolean hasErasureInUnknownTopic(History history) {
        Set<UUID> unknown =
                new HashSet<>(history.image().backups().erasures().byTopic().keySet());
        unknown.remove(ErasedTopics.ALL_TOPICS);
        knownTopics(history).forEach(topic -> unknown.remove(topic.id()));
        return unknown.stream().anyMatch(history::hasErasure);
    }
}
