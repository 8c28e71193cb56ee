package io.millrace.broker.queue.admin;

import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the copy of a topic's dead messages as soon as they die. A topic has at most one copy waiting. Thread safe.
 */
public final class DeadLetterTrigger {
    private static final Logger LOG = LoggerFactory.getLogger(DeadLetterTrigger.class);

    private final Predicate<UUID> hasDeadLetterTopic;
    private final Consumer<UUID> copy;
    private final Executor thread;
    private final Set<UUID> waiting = ConcurrentHashMap.newKeySet();

    /** @param thread runs {@code copy}, which blocks */
    public DeadLetterTrigger(Predicate<UUID> hasDeadLetterTopic, Consumer<UUID> copy, Executor thread) {
        this.hasDeadLetterTopic = hasDeadLetterTopic;
        this.copy = copy;
        this.thread = thread;
    }

    /** Reports that messages of a topic's queues have died. Does not block or throw. */
    public void died(UUID topic) {
        if (!hasDeadLetterTopic.test(topic) || !waiting.add(topic)) {
            return;
        }
        try {
            thread.execute(() -> {
                waiting.remove(topic);
                copy.accept(topic);
            });
        } catch (RejectedExecutionException e) {
            LOG.debug("Skipped dead-lettering, because the broker is shutting down; the next leader will resume it", e);
        }
    }
}
