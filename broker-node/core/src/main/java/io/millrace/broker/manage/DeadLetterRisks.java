package io.millrace.broker.manage;

import io.millrace.broker.access.Caller;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.policy.PolicyKey;
import io.millrace.broker.metadata.policy.StoredPolicy;
import io.millrace.broker.queue.admin.QueueAdmin.Named;
import io.millrace.v1.DeadLetterRouteTest;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Finds the queues whose dead letters reach no queue, now or after a change. Thread safe. */
public record DeadLetterRisks(Messaging messaging, Caller caller) {
    /** Tests the route of a queue. Returns nothing unless it has a dead-letter exchange that the caller may describe. */
    public Optional<DeadLetterRouteTest> test(ClusterImage image, Named queue) {
        Phrases phrases = new Phrases(caller);
        return Optional.ofNullable(
                        messaging.deadLetters(caller.namespace(), image).test(queue.topic(), queue.queue()))
                .filter(result -> phrases.showsExchange(result.route().exchange()))
                .map(result -> DeadLetterRouteTest.newBuilder()
                        .addAllQueues(result.queues().values().stream()
                                .flatMap(Collection::stream)
                                .distinct()
                                .filter(phrases::showsQueue)
                                .sorted()
                                .toList())
                        .addAllUnroutedKeys(result.unroutedKeys())
                        .setComplete(result.isComplete())
                        .setProblem(result.problem().isEmpty() ? "" : "The exchange " + result.problem() + ".")
                        .setKept(result.route().keepsLetters())
                        .build());
    }

    /** Returns warnings about the routes that a change breaks or narrows, and about new routes that lead nowhere. */
    public List<String> ofChange(ClusterImage before, ClusterImage after) {
        DeadLetterRoutes earlier = messaging.deadLetters(caller.namespace(), before);
        DeadLetterRoutes later = messaging.deadLetters(caller.namespace(), after);
        Map<String, List<String>> queuesByRisk = new TreeMap<>();
        for (Topic topic : after.topics().withQueues()) {
            if (!topic.namespace().equals(caller.namespace()) || topic.state() != Topic.State.LIVE) {
                continue;
            }
            Topic former = before.topic(topic.id());
            for (QueueEntry queue : topic.queues().values()) {
                QueueEntry known = former == null ? null : former.queueWithId(queue.id());
                String target = queue.settings().deadLetterTopic();
                String risk = !target.isEmpty() && exists(before, target) && !exists(after, target)
                        ? "would stay there, because topic " + target + " would not exist"
                        : risk(
                                former == null || known == null ? null : earlier.test(former, known),
                                later.test(topic, queue));
                if (!risk.isEmpty()) {
                    queuesByRisk.computeIfAbsent(risk, any -> new ArrayList<>()).add(queue.name());
                }
            }
        }
        List<String> warnings = new ArrayList<>();
        queuesByRisk.entrySet().stream()
                .limit(Phrases.MAX_NAMED)
                .forEach(risk -> warnings.add("The dead letters of " + new Phrases(caller).queues(risk.getValue()) + " "
                        + risk.getKey() + "."));
        if (queuesByRisk.size() > Phrases.MAX_NAMED) {
            warnings.add("The dead letters of further queues are affected too.");
        }
        return warnings.isEmpty() ? missingExchanges(before, after) : warnings;
    }

    private boolean exists(ClusterImage image, String name) {
        Topic topic = image.topic(caller.qualify(name));
        return topic != null && topic.state() != Topic.State.DELETING;
    }

    /** Returns the end of a sentence about the dead letters of a queue; empty: the change does them no harm. */
    private String risk(DeadLetterRoutes.@Nullable Result earlier, DeadLetterRoutes.@Nullable Result later) {
        if (later == null) {
            return "";
        }
        boolean hadSameRoute = earlier != null && earlier.route().equals(later.route());
        String exchange = new Phrases(caller).exchange(later.route().exchange());
        if (earlier != null && hadSameRoute && !earlier.problem().isEmpty()) {
            return "";
        }
        if (!later.problem().isEmpty()) {
            return (later.route().keepsLetters() ? "would stay there" : "would be dropped") + ", because " + exchange
                    + " then " + later.problem();
        }
        return earlier != null && hadSameRoute && later.isNarrowerThan(earlier)
                ? "would lose one of their routes from " + exchange
                : "";
    }

    /** A policy also applies to future queues and exchanges. */
    private List<String> missingExchanges(ClusterImage before, ClusterImage after) {
        Set<StoredPolicy> known = Set.copyOf(before.policies(caller.namespace()).all());
        List<String> warnings = new ArrayList<>();
        for (StoredPolicy policy : after.policies(caller.namespace()).all()) {
            for (PolicyKey key : List.of(PolicyKey.DEAD_LETTER_EXCHANGE, PolicyKey.ALTERNATE_EXCHANGE)) {
                if (!known.contains(policy)
                        && policy.get(key) instanceof String name
                        && !name.isEmpty()
                        && after.exchanges(caller.namespace()).get(name) == null) {
                    warnings.add("The " + key.text() + " " + name
                            + " does not exist. Messages for it are dropped until you create it.");
                }
            }
        }
        return warnings;
    }
}
