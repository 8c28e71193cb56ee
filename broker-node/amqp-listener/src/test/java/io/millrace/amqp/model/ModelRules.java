package io.millrace.amqp.model;

import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.broker.metadata.image.PolicyChanges;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.QueueLimits;
import io.millrace.broker.metadata.image.QueuePolicy;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.policy.PolicySet;
import io.millrace.broker.metadata.policy.StoredPolicy;
import io.millrace.management.PolicyDefinition;
import io.millrace.testing.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The metadata of a queue, and the changes that users make to it. */
final class ModelRules {
    private final Simulation simulation;

    /** The rules that were in force since the last rest. A write that is on its way may follow any of them. */
    private final List<QueuePolicy> recent = new ArrayList<>();

    private AmqpQueue queue;

    ModelRules(Simulation simulation, AmqpQueue queue) {
        this.simulation = simulation;
        this.queue = queue;
        recent.add(queue.policy());
    }

    AmqpQueue queue() {
        return queue;
    }

    QueuePolicy current() {
        return queue.policy();
    }

    boolean allow(Predicate<QueueEntry.Settings> condition) {
        return recent.stream().map(QueuePolicy::settings).anyMatch(condition);
    }

    void rested() {
        recent.subList(0, recent.size() - 1).clear();
    }

    /** Replaces or deletes the queue's policy. */
    void changePolicy() {
        Map<String, @Nullable Object> definition = new TreeMap<>();
        maybePut(definition, 35, "max-length", simulation.between(1, 7));
        maybePut(definition, 15, "max-length-bytes", simulation.between(50, 150));
        maybePut(definition, 30, "message-ttl", simulation.between(0, 300));
        maybePut(definition, 50, "dead-letter-exchange", "dead");
        maybePut(definition, current().isQuorum() ? 50 : 0, "delivery-limit", simulation.between(0, 2));
        simulation.log(queue.name(), "gets the policy", definition);
        PolicySet policies = definition.isEmpty()
                ? PolicySet.EMPTY
                : PolicySet.EMPTY.with(StoredPolicy.of(
                        new PolicyDefinition(PolicyDefinition.Kind.POLICY, "policy", ".*", "queues", 0, definition)));
        set(PolicyChanges.applied(queue.topic(), policies), queue.entry());
    }

    private void maybePut(Map<String, @Nullable Object> definition, int percent, String key, Object value) {
        if (simulation.chance(percent)) {
            definition.put(key, value);
        }
    }

    /** Sets or removes the queue's own time to live, as {@code queue alter} does. */
    void alterTtl() {
        QueueEntry.Settings settings = queue.entry().settings();
        QueueLimits limits = settings.limits();
        long ttl = limits.ttlMillis() > 0 && simulation.chance(70) ? 0 : simulation.between(2, 1_000);
        simulation.log(queue.name(), "gets the time to live", ttl);
        set(
                queue.topic(),
                queue.entry()
                        .withSettings(settings.withLimits(
                                new QueueLimits(ttl, limits.maxMessages(), limits.maxBytes(), limits.discard()),
                                settings.maxFailures())));
    }

    void delete() {
        simulation.log(queue.name(), "is deleted");
        set(queue.topic(), queue.entry().withState(QueueEntry.State.DELETING));
    }

    private void set(Topic topic, QueueEntry entry) {
        queue = new AmqpQueue(topic.withQueues(Map.of(entry.name(), entry)), entry);
        recent.add(current());
    }
}
