package io.millrace.broker.produce;

import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.layout.Balance;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.error.FaultException;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Excludes topics from balancing whose atomic writes work only because their partitions happen to share a shard. Thread
 * safe; does not block. If a change is dropped or fails, the next such write requests it again.
 */
public final class BalanceExclusions {
    private static final Logger LOG = LoggerFactory.getLogger(BalanceExclusions.class);
    private static final int MAX_PENDING = 1_000;

    private final MetadataShard metadata;
    private final Executor background;
    private final Set<UUID> pending = ConcurrentHashMap.newKeySet();

    public BalanceExclusions(MetadataShard metadata, Executor background) {
        this.metadata = metadata;
        this.background = background;
    }

    void exclude(Topic topic) {
        if (topic.balance() == Balance.ON && pending.size() < MAX_PENDING && pending.add(topic.id())) {
            try {
                background.execute(() -> store(topic));
            } catch (RejectedExecutionException e) {
                pending.remove(topic.id());
            }
        }
    }

    private void store(Topic topic) {
        try {
            metadata.scale().setBalance(List.of(topic.id()), Balance.ATOMIC_WRITE);
            LOG.info(
                    "Excluded topic {} from balancing, because an atomic write covered partitions that are not colocated",
                    topic.qualifiedName());
        } catch (FaultException e) {
            LOG.info("Failed to exclude topic {} from balancing: {}", topic.qualifiedName(), e.getMessage());
        } finally {
            pending.remove(topic.id());
        }
    }
}
