package io.millrace.broker;

import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.host.DataDirectory;
import io.millrace.broker.host.OpenShards;
import io.millrace.broker.host.Opening;
import io.millrace.broker.host.StartRoom;
import io.millrace.broker.member.Membership;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.replica.MetadataMachine;
import io.millrace.broker.metadata.replica.MetadataView;
import io.millrace.broker.metadata.topic.TopicConfigs;
import io.millrace.broker.ops.Metrics;
import io.millrace.replication.Leadership;
import io.millrace.replication.ShardConfig;
import io.millrace.replication.ShardListener;
import io.millrace.replication.ratis.RatisConfig;
import io.millrace.replication.ratis.RatisEvents;
import io.millrace.storage.index.IndexConfig;
import io.millrace.storage.index.IndexMemory;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Opens the shards of a broker and registers their metrics. */
final class ShardOpening {
    /** Heap that an entry of a Raft log uses once it is no longer among the newest. */
    private static final int ENTRY_BYTES = 250;

    private static final int HEAP_PART = 8;

    private final BrokerConfig config;
    private final Environment environment;
    private final TopicConfigs topicConfigs;
    private final Metrics metrics;
    private final Changes changes;
    private volatile @Nullable OpenShards opened;

    ShardOpening(
            BrokerConfig config, Environment environment, TopicConfigs topicConfigs, Metrics metrics, Changes changes) {
        this.config = config;
        this.environment = environment;
        this.topicConfigs = topicConfigs;
        this.metrics = metrics;
        this.changes = changes;
    }

    /**
     * Opens the shards. Blocks until the disk has space for a start, and each shard is open or quarantined. Faults of
     * {@link OpenShards#open}.
     *
     * @param progress is notified of the progress
     * @param joined null: the broker is standalone
     */
    OpenShards open(
            DataDirectory directory,
            IndexMemory memory,
            MetadataView view,
            RatisEvents stuck,
            Opening progress,
            @Nullable Membership joined) {
        new StartRoom(environment.usableBytes(), duration -> TimeUnit.NANOSECONDS.sleep(duration.toNanos()))
                .await(directory.root(), progress);
        OpenShards shards = OpenShards.open(
                directory,
                memory,
                settings(view, progress),
                joined == null ? null : joined.replicated(directory, stuck, retained(joined.shardCount())),
                joined == null ? aloneIds(directory) : joined.shardIds(directory),
                new MetadataMachine.Events() {
                    @Override
                    public void changed(ClusterImage image) {
                        view.offer(image);
                    }

                    @Override
                    public void leadershipChanged(Leadership leadership) {
                        changes.leadershipChanged(ShardEntry.METADATA_SHARD, leadership);
                    }
                });
        opened = shards;
        shards.ids().stream()
                .filter(id -> shards.shard(id) == null) // shards that opened have one
                .forEach(this::quarantineMetric);
        return shards;
    }

    /**
     * Limits the Raft log entries that are retained for replicas that are behind. The retained entries of all shards
     * together use at most their part of the heap.
     *
     * @param shards maximum number of shards with a replica here
     */
    private RatisConfig.Retained retained(int shards) {
        long most = Runtime.getRuntime().maxMemory() / HEAP_PART / ENTRY_BYTES / shards;
        return new RatisConfig.Retained(
                Math.max(1, Math.min(config.copies().retainedEntries(), most)),
                config.copies().retainedBytes());
    }

    private OpenShards.Settings settings(MetadataView view, Opening progress) {
        return new OpenShards.Settings(
                Math.toIntExact(config.storage().segmentBytes()),
                // Chunks of the tail are outside the heap; with little memory there are few chunks.
                (int) Math.min(64L << 20, Math.max(16L << 20, config.limits().bytesInFlight() / 2)),
                ShardConfig.DEFAULT,
                IndexConfig.DEFAULT,
                environment.time(),
                environment.nanos(),
                CoreParts.METADATA_TIMEOUT,
                environment.failStop(),
                id -> topicConfigs.retention(view.image().topic(id)),
                this::listener,
                progress);
    }

    /** Returns the listener for a shard that is opened, for the first time or again. */
    private ShardListener listener(int id) {
        metrics.shard(id, () -> {
            OpenShards shards = opened;
            return shards == null ? null : shards.shard(id);
        });
        quarantineMetric(id);
        return metrics.listener(id, leadership -> changes.leadershipChanged(id, leadership), changes::messagesDied);
    }

    private void quarantineMetric(int id) {
        metrics.shardGauge(
                "millrace.shard.quarantined", "1 where the shard is out of use here because it is damaged", id, () -> {
                    OpenShards shards = opened;
                    return shards != null && shards.quarantined().containsKey(id) ? 1 : 0;
                });
    }

    private static SortedSet<Integer> aloneIds(DataDirectory directory) {
        SortedSet<Integer> ids = new TreeSet<>();
        for (int id = 0; id <= directory.identity().dataShards(); id++) {
            ids.add(id);
        }
        return ids;
    }
}
