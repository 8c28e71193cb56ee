package io.millrace.broker.metadata.routing;

import io.millrace.broker.metadata.image.ClusterImage;

/** The shard that a version of the metadata names for a request. A later version may name another one. */
public record Route(int shard, long metadataVersion) {
    public Route(int shard, ClusterImage image) {
        this(shard, image.version());
    }
}
