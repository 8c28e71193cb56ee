package io.millrace.client;

import io.millrace.client.cluster.ClusterView;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** Finds the partitions that are added to some topics. It refreshes their metadata in the background. For one thread. */
public final class AddedPartitions {
    private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final ClusterView cluster;
    private final List<String> topics;
    private long nextRefreshNanos;

    public AddedPartitions(MillraceClient client, List<String> topics) {
        this(client.cluster(), List.copyOf(topics));
    }

    AddedPartitions(ClusterView cluster, List<String> topics) {
        this.cluster = cluster;
        this.topics = topics;
        this.nextRefreshNanos = cluster.nanos() + REFRESH_NANOS;
    }

    /** Returns the partitions that exist beside these. Does not block. */
    public List<TopicPartition> beside(Set<TopicPartition> known) {
        if (cluster.nanos() - nextRefreshNanos >= 0) {
            nextRefreshNanos = cluster.nanos() + REFRESH_NANOS;
            topics.forEach(cluster::refresh);
        }
        return topics.stream()
                .map(cluster::cached)
                .filter(Objects::nonNull)
                .flatMap(image -> Consumer.partitionsIn(image).stream())
                .filter(each -> !known.contains(each))
                .toList();
    }
}
