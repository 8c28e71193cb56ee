package io.millrace.objects.format;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A restore point: the snapshots of the metadata and of all shards at one instant. Immutable.
 *
 * @param shardMillis the shard time of the snapshot. Retention uses it, because setting a clock does not change it
 * @param repositories the ids of the repositories, by the numbers that blocks use for them
 */
public record Manifest(
        ManifestId id,
        long shardMillis,
        Map<Integer, String> repositories,
        List<SnapshotPart> metadata,
        List<ShardSnapshot> shards) {

    public Manifest {
        repositories = Collections.unmodifiableSortedMap(new TreeMap<>(repositories));
        metadata = List.copyOf(metadata);
        shards = List.copyOf(shards);
    }

    /** Creates a restore point whose date equals its shard time. */
    public Manifest(
            ManifestId id, Map<Integer, String> repositories, List<SnapshotPart> metadata, List<ShardSnapshot> shards) {
        this(id, id.timeMillis(), repositories, metadata, shards);
    }

    /** @param differential empty if the full snapshot is the current one */
    public record ShardSnapshot(int shard, List<SnapshotPart> full, List<SnapshotPart> differential) {
        public ShardSnapshot {
            full = List.copyOf(full);
            differential = List.copyOf(differential);
        }
    }

    /** Returns all snapshot parts that the manifest names. */
    public List<SnapshotPart> parts() {
        return Stream.concat(
                        metadata.stream(),
                        shards.stream()
                                .flatMap(shard -> Stream.concat(shard.full().stream(), shard.differential().stream())))
                .toList();
    }
}
