package io.millrace.broker.metadata.routing;

import io.millrace.broker.metadata.image.ClusterImage;

/**
 * The shard that a version of the metadata names for a request. A later version may name another one, so a call
 * to a route is retried only while the metadata stays the same.
 *
 * @param arrivalVersion the metadata version that last moved partitions or slots to the shard; 0: none
 */
public record Route(int shard, long metadataVersion, long arrivalVersion) implements CallTarget {
    public Route(int shard, ClusterImage image) {
        this(shard, image.version(), image.layout().arrivals().getOrDefault(shard, 0L));
    }

    /** Creates the route of a command. It passes through the log, so it finds everything that has arrived. */
    Route(int shard, long metadataVersion) {
        this(shard, metadataVersion, 0);
    }

    @Override
    public int shardIn(ClusterImage image) {
        return shard;
    }
}
