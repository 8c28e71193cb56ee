package io.millrace.broker.start;

import io.millrace.broker.copy.ReplicaCopies;
import io.millrace.broker.host.OpenShards;
import io.millrace.error.FaultException;
import io.millrace.replication.ratis.RatisEvents;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recovers replicas that cannot continue by themselves. It reopens them, one after another on its own thread, or has
 * them copied. Thread safe.
 */
final class StuckReplicas implements RatisEvents {
    private static final Logger LOG = LoggerFactory.getLogger(StuckReplicas.class);

    private final Executor mending;
    private final Set<Integer> underWay = ConcurrentHashMap.newKeySet();
    private volatile @Nullable OpenShards shards;
    private volatile @Nullable ReplicaCopies copies;

    /** @param mending one thread */
    StuckReplicas(Executor mending) {
        this.mending = mending;
    }

    /** Sets the replicas. Reports that arrive earlier are ignored; they are repeated. */
    void opened(OpenShards all) {
        shards = all;
    }

    /** Sets what copies replicas that are behind. */
    void copying(ReplicaCopies started) {
        copies = started;
    }

    @Override
    public void stuck(int shard) {
        OpenShards all = shards;
        if (all == null || !underWay.add(shard)) {
            return;
        }
        try {
            mending.execute(() -> reopen(all, shard));
        } catch (RejectedExecutionException e) {
            underWay.remove(shard); // the broker is stopping
        }
    }

    private void reopen(OpenShards all, int shard) {
        try {
            LOG.warn("Shard {} is waiting for record data that no broker has; reopening the replica without it", shard);
            all.reopen(shard);
            LOG.info("Reopened shard {}", shard);
        } catch (FaultException e) {
            LOG.info("Cannot reopen shard {}: {}", shard, e.fault());
        } catch (RuntimeException e) {
            LOG.error("Failed to reopen shard {}; will retry", shard, e);
        } finally {
            underWay.remove(shard);
        }
    }

    @Override
    public void behind(int shard) {
        ReplicaCopies started = copies;
        if (started != null) {
            started.behind(shard);
        }
    }
}
