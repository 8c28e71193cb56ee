package io.millrace.broker.metadata.routing;

/** The stored records of a topic, or of its partitions in one shard, and their size in one replica. */
public record TopicSize(long records, long bytes) {
    TopicSize and(TopicSize more) {
        return new TopicSize(records + more.records, bytes + more.bytes);
    }
}
