package io.millrace.amqp.core;

import io.millrace.broker.access.Caller;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.core.Core;
import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.replica.SharedChanges;
import io.millrace.broker.metadata.topic.Topics;
import io.millrace.broker.queue.admin.QueueDeclares;
import io.millrace.error.FaultException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Creates and deletes queues together with their topics. Thread safe; no method blocks. */
final class QueueTopics {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** The broker that created the topic. */
    private static final String CREATOR = "amqp.creator";

    private static final int TOPIC_NAME_ROOM = 200;

    private final Core core;
    private final BrokerConfig config;
    private final String self;
    private final Executor calls;
    private final LongSupplier nanos;
    private final QueueDeclares declares;

    /** @param calls runs calls that block */
    QueueTopics(Core core, BrokerConfig config, Executor calls, LongSupplier nanos) {
        this.core = core;
        this.config = config;
        this.self = Integer.toString(config.cluster().brokerId());
        this.calls = calls;
        this.nanos = nanos;
        this.declares = new QueueDeclares(
                core.topics(),
                new SharedChanges(core.metadata(), calls),
                core.queues().admin().random());
    }

    /**
     * Creates a queue. The future fails with QUEUE_ALREADY_EXISTS if the name is taken.
     *
     * @param declared is stored with the topic
     */
    CompletableFuture<Boolean> create(String name, Declaration declaration, Map<String, String> declared) {
        QueueEntry.Settings settings = declaration.settings();
        // Another topic may have the queue's name, or a deleted queue's topic may still have it: add a random part.
        String readable =
                name.substring(0, Math.min(name.length(), TOPIC_NAME_ROOM)).replaceAll("[^a-zA-Z0-9._-]", "-");
        String topic = "amqp-" + readable + "-" + UUID.randomUUID().toString().substring(0, 8);
        Map<String, String> stored = new HashMap<>(declared);
        stored.put(CREATOR, self);
        Topics.Request wanted = new Topics.Request(topic, 1, 0, Placement.CLIENT, topicConfig(declaration), "", stored);
        return declares.isPossible()
                ? declares.declare(Caller.anonymous(""), wanted, name, settings).thenApply(done -> true)
                : run(() -> createInSteps(wanted, name, settings));
    }

    /** Creates a queue in a cluster whose upgrade is not finalised. */
    private boolean createInSteps(Topics.Request topic, String name, QueueEntry.Settings settings) {
        long deadline = deadline();
        core.topics().create(Caller.anonymous(""), topic, false, deadline);
        try {
            core.queues().admin().create(Caller.anonymous(""), name, topic.name(), true, settings, deadline);
            return true;
        } catch (FaultException e) {
            core.topics().delete(Caller.anonymous(""), topic.name(), deadline);
            throw e;
        }
    }

    /** Finished messages stay readable within a time and a size; unfinished ones stay. */
    private Map<String, String> topicConfig(Declaration declaration) {
        BrokerConfig.Amqp amqp = config.amqp();
        return Map.of(
                "max.batch.bytes", Integer.toString(config.limits().maxBatchBytes()),
                "retention.millis", Long.toString(declaration.keepDoneMillis(amqp.keepDoneTime())),
                "retention.bytes", Long.toString(amqp.keepDoneBytes()),
                "retain.unconsumed.millis", "3153600000000");
    }

    /** Deletes a queue with its messages. */
    CompletableFuture<Boolean> delete(AmqpQueue queue) {
        Topic topic = core.partitions().image().topic(queue.topic().id());
        // A topic that was not made for this queue stays, and so does one that has got other queues.
        boolean isOwn = topic != null && Declaration.isStored(topic.foreignConfig());
        return topic != null && isOwn && declares.isAlone(topic)
                ? declares.drop(Caller.anonymous(""), topic, queue.entry()).thenApply(done -> true)
                : run(() -> deleteInSteps(queue, isOwn));
    }

    private boolean deleteInSteps(AmqpQueue queue, boolean isOwn) {
        long deadline = deadline();
        core.queues().admin().delete(Caller.anonymous(""), queue.name(), true, deadline);
        Topic topic = core.partitions().image().topic(queue.topic().id());
        if (isOwn && topic != null && topic.queues().isEmpty()) {
            core.topics().delete(Caller.anonymous(""), topic.name(), deadline);
        }
        return true;
    }

    /** Deletes the topics whose creation this broker began before its start, and did not finish. */
    void deleteUnfinished() {
        core.partitions().image().topics().all().stream()
                .filter(topic -> topic.queues().isEmpty()
                        && !topic.isLeftToLeader()
                        && self.equals(topic.foreignConfig().get(CREATOR)))
                .forEach(topic -> {
                    var unused = run(() -> {
                        core.topics().delete(Caller.anonymous(""), topic.name(), deadline());
                        return true;
                    });
                });
    }

    private long deadline() {
        return nanos.getAsLong() + TIMEOUT.toNanos();
    }

    private <T> CompletableFuture<T> run(Supplier<T> work) {
        return CompletableFuture.completedFuture(true).thenApplyAsync(any -> work.get(), calls);
    }
}
