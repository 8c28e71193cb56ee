package io.millrace.mirror.copy;

import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.link.LinkEntry;
import io.millrace.replication.Leadership;
import io.millrace.replication.state.PartitionId;

/**
 * A mirrored partition that this broker leads.
 *
 * @param term of the shard, for which the state of the copy is valid
 */
record LedPartition(LinkEntry link, Topic topic, ShardPartition log, long term, PartitionCopy copy) {
    PartitionId id() {
        return log.place().id();
    }

    boolean isCurrent() {
        Leadership leadership = log.place().shard().leadership();
        return leadership.leading() && leadership.term() == term;
    }

    boolean isCopied() {
        return !link.paused() && topic.mode().isMirroring();
    }
}
