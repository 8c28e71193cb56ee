package io.millrace.objects.format;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A restore point: the snapshots of the metadata and of all shards at one instant. Immutable.
 *
 * @param shardMillis the shard time of the snapshot. Retention uses it, because setting a clock does not change it
 * @param repositories the ids of the repositories, by the numbers that blocks use for them
 * @param defaults null: a release before 0.6 has written the manifest
 */
public record Manifest(
        ManifestId id,
        long shardMillis,
        Map<Integer, String> repositories,
        List<SnapshotPart> metadata,
        List<ShardSnapshot> shards,
        @Nullable Defaults defaults) {

    public Manifest {
        repositories = Collections.unmodifiableSortedMap(new TreeMap<>(repositories));
        metadata = List.copyOf(metadata);
        shards = List.copyOf(shards);
    }

    /** Creates a restore point without defaults. */
    public Manifest(
            ManifestId id,
            long shardMillis,
            Map<Integer, String> repositories,
            List<SnapshotPart> metadata,
            List<ShardSnapshot> shards) {
        this(id, shardMillis, repositories, metadata, shards, null);
    }

    /** Creates a restore point without defaults, whose date equals its shard time. */
    public Manifest(
            ManifestId id, Map<Integer, String> repositories, List<SnapshotPart> metadata, List<ShardSnapshot> shards) {
        this(id, id.timeMillis(), repositories, metadata, shards);
    }

    /**
     * What the settings of the brokers determine: the retention of topics that have no setting for it, and whether clients
     * must log in. {@link Long#MAX_VALUE} means no limit.
     */
    public record Defaults(long retentionMillis, long retentionBytes, boolean requiresLogins) {
        public Defaults {
            if (retentionMillis <= 0 || retentionBytes <= 0) {
                throw new IllegalArgumentException("the default retention must be positive");
            }
        }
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
