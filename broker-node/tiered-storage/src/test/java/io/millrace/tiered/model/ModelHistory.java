package io.millrace.tiered.model;

import io.millrace.backup.v1.SnapshotEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.snapshot.MetadataSnapshot;
import io.millrace.objects.format.Manifest;
import io.millrace.objects.format.ManifestId;
import io.millrace.objects.format.Repository;
import io.millrace.replication.state.snapshot.BlockEntries;
import io.millrace.replication.state.snapshot.SnapshotMerge;
import io.millrace.storage.PackId;
import io.millrace.storage.index.ExtentRow;
import io.millrace.testing.Simulation;
import io.millrace.tiered.repository.Repositories;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;

/** The restore points of all clusters that must stay complete while their manifests exist. */
final class ModelHistory {
    private final Simulation simulation;
    private final MemoryStore objects;
    private final List<Point> points = new ArrayList<>();

    /** The highest restore point that any cluster has made its oldest. */
    private final Map<Repository, Long> oldestKept = new HashMap<>();

    /** The packs that were deleted to free a full store. Restore points may lose them. */
    private final Set<String> abandoned = new HashSet<>();

    private Consumer<Point> listener = point -> {};

    /**
     * @param sections the partitions of the live topics, from the shards that own them
     * @param keys of the snapshot parts and packs that a restore needs
     */
    record Point(
            ModelCluster writer, Repository repository, Manifest manifest, List<Section> sections, Set<String> keys) {}

    record Section(Topic topic, SnapshotEntry.Partition partition, List<ExtentRow> blocks) {}

    ModelHistory(Simulation simulation, MemoryStore objects) {
        this.simulation = simulation;
        this.objects = objects;
    }

    void onArrival(Consumer<Point> next) {
        listener = next;
    }

    /** Nothing protects a manifest that arrives after a collection has passed it. */
    void arrived(ModelCluster writer, Repository repository, ManifestId id) {
        if (id.number() < oldestKept.getOrDefault(repository, 0L)) {
            return;
        }
        Point point = new Point(writer, repository, repository.manifest(id), new ArrayList<>(), new LinkedHashSet<>());
        point.manifest().parts().forEach(part -> point.keys().add(repository.snapshotKey(part.id())));
        if (isComplete(point)) {
            ClusterImage image = MetadataSnapshot.read(
                    repository.readSnapshot(point.manifest().metadata(), SnapshotEntry.parser()));
            point.manifest().shards().forEach(shard -> read(point, image, shard));
        }
        points.add(point);
        check();
        if (isComplete(point)) {
            listener.accept(point);
        }
    }

    private void read(Point point, ClusterImage image, Manifest.ShardSnapshot shard) {
        List<SnapshotEntry> entries = new ArrayList<>();
        SnapshotMerge.merge(
                point.repository().readSnapshot(shard.full(), SnapshotEntry.parser()),
                point.repository().readSnapshot(shard.differential(), SnapshotEntry.parser()),
                entries::add);
        Section section = null;
        for (SnapshotEntry entry : entries) {
            if (entry.hasPartition()) {
                Topic topic = image.topic(IdBytes.id(entry.getPartition().getTopicId()));
                section = null;
                if (topic != null
                        && topic.state() == Topic.State.LIVE
                        && topic.partitions()
                                        .get(entry.getPartition().getNumber())
                                        .shard()
                                == shard.shard()) {
                    section = new Section(topic, entry.getPartition(), new ArrayList<>());
                    point.sections().add(section);
                }
            } else if (entry.hasBlock() && section != null) {
                PackId pack = BlockEntries.pack(entry.getBlock());
                String repository =
                        Objects.requireNonNull(point.manifest().repositories().get(pack.repository()));
                section.blocks().add(BlockEntries.row(0, entry.getBlock()));
                point.keys().add(new Repository(objects, repository).packKey(Repositories.objectId(pack)));
            }
        }
    }

    private boolean isComplete(Point point) {
        return point.keys().stream().allMatch(objects::has);
    }

    void keptFrom(Repository repository, long number) {
        oldestKept.merge(repository, number, Math::max);
    }

    void abandon(String pack) {
        abandoned.add(pack);
    }

    /** Returns the restore points of a repository from which a topic can be restored, oldest first. */
    List<Point> restorable(Repository repository) {
        return points.stream()
                .filter(point -> point.repository().equals(repository)
                        && !point.sections().isEmpty()
                        && Collections.disjoint(abandoned, point.keys()))
                .toList();
    }

    void check() {
        points.removeIf(point ->
                !objects.has(point.repository().manifestKey(point.manifest().id())));
        for (Point point : points) {
            for (String key : point.keys()) {
                simulation.check(
                        objects.has(key) || abandoned.contains(key),
                        Invariant.DELETED,
                        key,
                        "of restore point",
                        point.manifest().id());
            }
        }
    }
}
