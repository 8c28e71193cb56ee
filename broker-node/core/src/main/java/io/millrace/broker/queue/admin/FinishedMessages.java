package io.millrace.broker.queue.admin;

import io.millrace.broker.cluster.FullDisks;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.produce.DiskSpace;
import io.millrace.broker.queue.source.StrictQueues;
import io.millrace.broker.quota.QuotaManager;
import io.millrace.replication.shard.Shard;
import java.util.List;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has the finished messages of strict queues deleted while a disk is nearly full, or their namespace has used half of its
 * storage quota. They are kept only for a rewind, and must not be the reason that a publish is refused. Used by one thread
 * at a time.
 */
public final class FinishedMessages {
    private static final Logger LOG = LoggerFactory.getLogger(FinishedMessages.class);

    private static final long MIN_MARGIN_BYTES = 32 << 20;

    private final Partitions partitions;
    private final DiskSpace space;
    private final FullDisks others;
    private final QuotaManager quotas;

    /** Deleting begins above the reserve, because the space is free only after some checkpoints. */
    private final long lowBytes;

    private boolean wasLow;

    /** @param reserveBytes the free space below which appends are refused */
    public FinishedMessages(
            Partitions partitions, DiskSpace space, FullDisks others, QuotaManager quotas, long reserveBytes) {
        this.partitions = partitions;
        this.space = space;
        this.others = others;
        this.quotas = quotas;
        this.lowBytes = reserveBytes + Math.max(reserveBytes, MIN_MARGIN_BYTES);
    }

    /** Tells each shard whether finished messages give way. To be called once a second. */
    public void check(List<Shard> shards) {
        boolean isLow = space.usable() < lowBytes;
        if (isLow && !wasLow) {
            LOG.info(
                    "Free disk space is below {} bytes; AMQP queues will not retain completed messages for replay until space is freed",
                    lowBytes);
        }
        wasLow = isLow;
        for (Shard shard : shards) {
            ShardEntry entry = partitions.image().shards().get(shard.id());
            boolean isShort =
                    isLow || (entry != null && !others.among(entry.replicas()).isEmpty());
            shard.starts().giveWay(topic -> givesWay(topic, isShort));
        }
    }

    private boolean givesWay(UUID id, boolean isDiskShort) {
        Topic topic = partitions.image().topic(id);
        return topic != null
                && (isDiskShort || quotas.isHalfFull(topic.namespace()))
                && StrictQueues.areOn(topic)
                && !topic.queues().isEmpty();
    }
}
