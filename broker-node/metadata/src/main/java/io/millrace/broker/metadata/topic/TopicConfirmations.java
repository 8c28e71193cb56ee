package io.millrace.broker.metadata.topic;

import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.replica.SharedChanges;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.error.ErrorCode;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.ShardCommand;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Confirms in the metadata that the partitions of declared queues exist. A confirmation costs as much as the declare,
 * and no client waits for it. So it can be postponed while many queues are declared. Owned by the thread of
 * {@link LedTopics}.
 */
final class TopicConfirmations {
    private static final Logger LOG = LoggerFactory.getLogger(TopicConfirmations.class);

    /** Confirmations are postponed for 10 s at most, and all of them fit into the queue of metadata changes. */
    private static final long CHECK_MILLIS = 500;

    private static final int MAX_CHECKS = 20;
    private static final int MAX_POSTPONED = 5_000;

    private static final long DROP_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(15);

    private final SharedChanges changes;
    private final Consumer<UUID> onFailed;
    private final Scheduler thread;
    private final LongSupplier nanos;
    private final Postponed<Created> unconfirmed = new Postponed<>(MAX_CHECKS, MAX_POSTPONED);
    private boolean isChecking;

    /** Runs tasks on the owning thread. */
    interface Scheduler {
        void run(long delayMillis, Runnable task);
    }

    /** A topic whose partition exists, and has its queues. */
    record Created(Shard shard, Topic topic) {}

    /** @param onFailed notified of a topic whose confirmation failed, on any thread; must not block */
    TopicConfirmations(SharedChanges changes, Consumer<UUID> onFailed, Scheduler thread, LongSupplier nanos) {
        this.changes = changes;
        this.onFailed = onFailed;
        this.thread = thread;
        this.nanos = nanos;
    }

    /** Confirms topics at once. */
    void confirm(List<Created> some) {
        for (Created one : some) {
            var unused = changes.ready(one.topic().id())
                    .thenApply(ready -> true)
                    .exceptionallyCompose(failure -> unlessDeleted(one.shard(), one.topic(), failure))
                    .exceptionally(failure -> {
                        LOG.debug("{} is left for the next attempt", one.topic().resource(), failure);
                        onFailed.accept(one.topic().id());
                        return false;
                    });
        }
    }

    /** Confirms topics when no further ones are postponed, or at a limit: see {@link Postponed}. */
    void postpone(List<Created> some) {
        confirm(unconfirmed.add(some));
        checkLater();
    }

    private void checkLater() {
        if (!isChecking && !unconfirmed.isEmpty()) {
            isChecking = true;
            thread.run(CHECK_MILLIS, () -> {
                isChecking = false;
                confirm(unconfirmed.check());
                checkLater();
            });
        }
    }

    /** Where a topic was deleted meanwhile, its shard may have deleted the partition before it was created. */
    private CompletableFuture<Boolean> unlessDeleted(Shard shard, Topic topic, Throwable failure) {
        return Waiting.faultOf(failure, topic.resource()).code() == ErrorCode.UNKNOWN_TOPIC
                ? shard.execute(new ShardCommand.DropPartitions(topic.id()), nanos.getAsLong() + DROP_TIMEOUT_NANOS)
                        .thenApply(result -> true)
                : CompletableFuture.failedFuture(failure);
    }
}
