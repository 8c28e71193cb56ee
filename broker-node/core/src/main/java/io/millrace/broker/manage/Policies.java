package io.millrace.broker.manage;

import io.millrace.broker.access.Caller;
import io.millrace.broker.manage.RuleChange.Removal;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.QueuePolicy;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.policy.StoredPolicy;
import io.millrace.broker.metadata.topic.PolicyAdmin;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.queue.admin.QueueAdmin.Named;
import io.millrace.management.ChangeImpact;
import io.millrace.management.EffectivePolicy;
import io.millrace.management.ExchangeDefinition;
import io.millrace.management.PolicyDefinition;
import io.millrace.management.PolicyDefinition.Kind;
import io.millrace.management.QueueDefinition;
import io.millrace.management.QueueStatistics;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/** Explains the rules of queues and exchanges, and what a change of them would do. Thread safe; plans block. */
public record Policies(PolicyAdmin admin, Messaging messaging) {
    /** A plan names this many of the queues that lose the most messages. */
    private static final int NAMED_QUEUES = 10;

    /** Returns the rules of a queue that the caller has found. There are none if it was deleted meanwhile. */
    public EffectivePolicy effective(Namespace namespace, QueueDefinition queue) {
        ClusterImage image = admin.metadata().image();
        Topic topic = image.queueTopic(namespace.qualify(queue.name()));
        QueueEntry entry = topic == null ? null : topic.queues().get(queue.name());
        return topic == null || entry == null
                ? EffectivePolicy.NONE
                : QueuePolicy.of(topic, entry).explain(image.policies(namespace));
    }

    /** Returns the rules of an exchange that the caller has found. The default exchange has none. */
    public EffectivePolicy effective(Namespace namespace, ExchangeDefinition exchange) {
        return exchange.name().isEmpty()
                ? EffectivePolicy.NONE
                : admin.metadata().image().policies(namespace).ofExchange(exchange.name(), exchange.arguments());
    }

    /** Returns the joint impact of setting some policies. */
    public ChangeImpact planPut(Caller caller, List<PolicyDefinition> policies) {
        List<RuleChange> changes = changes(admin.previewPut(caller, policies));
        return impact(
                caller,
                changes,
                policies.stream()
                        .flatMap(policy -> StoredPolicy.of(policy).warnings().stream())
                        .toList());
    }

    public ChangeImpact planDelete(Caller caller, Kind kind, String name) {
        return admin.get(caller, kind, name)
                .map(policy -> impact(caller, changes(admin.previewDelete(caller, policy)), List.of()))
                .orElse(ChangeImpact.NONE);
    }

    /** Returns the impact of a checked change of a queue's settings. */
    public ChangeImpact planAlter(Caller caller, Named before, Named after) {
        return before.equals(after)
                ? ChangeImpact.NONE
                : impact(caller, List.of(RuleChange.of(before, after)), List.of());
    }

    private static List<RuleChange> changes(PolicyAdmin.Preview preview) {
        List<RuleChange> changes = new ArrayList<>();
        for (Topic after : preview.changed()) {
            Topic before = Objects.requireNonNull(preview.before().topic(after.id()));
            QueueEntry queue = Objects.requireNonNull(QueuePolicy.declaredQueue(after));
            changes.add(RuleChange.of(new Named(before, queue), new Named(after, queue)));
        }
        return changes;
    }

    private ChangeImpact impact(Caller caller, List<RuleChange> changes, List<String> notes) {
        List<RuleChange> tighter =
                changes.stream().filter(RuleChange::isTighter).toList();
        Map<String, QueueStatistics> counts = tighter.isEmpty()
                ? Map.of()
                : messaging.statistics(
                        caller, tighter.stream().map(RuleChange::queue).toList());
        List<Removal> removals = tighter.stream()
                .flatMap(change -> Stream.ofNullable(counts.get(change.queue())).map(change::removal))
                .filter(removal -> removal.messages() > 0)
                .sorted(Comparator.comparingLong(Removal::messages).reversed())
                .toList();
        long dropped = removals.stream()
                .filter(Removal::isDropped)
                .mapToLong(Removal::messages)
                .sum();
        long deadLettered = removals.stream().mapToLong(Removal::messages).sum() - dropped;
        boolean isExact = removals.stream().allMatch(Removal::isExact);
        int uncounted = tighter.size() - counts.size();
        long expiring = tighter.stream()
                .flatMap(change -> Stream.ofNullable(counts.get(change.queue())).filter(change::expiresSooner))
                .count();
        long unprotected =
                changes.stream().filter(RuleChange::losesDeadLetterExchange).count();

        List<String> warnings = new ArrayList<>();
        if (removals.size() > 1) {
            warnings.add("In " + Phrases.count(removals.size(), "queue") + ", " + (isExact ? "" : "up to ")
                    + Phrases.count(dropped, "message") + " would be dropped and "
                    + Phrases.count(deadLettered, "message") + " dead-lettered.");
        }
        removals.stream().limit(NAMED_QUEUES).map(Removal::sentence).forEach(warnings::add);
        if (uncounted > 0) {
            warnings.add(Phrases.count(uncounted, "queue") + " could not be counted, and may lose messages.");
        }
        if (expiring > 0) {
            warnings.add(Phrases.count(expiring, "queue")
                    + " without consumers would be deleted if left unused, with all bindings and delayed messages.");
        }
        if (unprotected > 0) {
            warnings.add(Phrases.count(unprotected, "queue")
                    + " would have no dead-letter exchange, and would drop rejected and expired messages.");
        }
        warnings.addAll(notes);
        return new ChangeImpact(changes.size(), dropped, deadLettered, isExact && uncounted == 0, warnings);
    }
}
