package io.millrace.broker.metadata.policy;

import com.google.common.collect.Sets;
import io.millrace.management.PolicyDefinition;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/** What a policy can apply to. As in RabbitMQ, a policy with a key of another queue type does not match a queue. */
public enum PolicyTarget {
    CLASSIC_QUEUE,
    QUORUM_QUEUE,
    EXCHANGE;

    static final List<String> APPLY_TO =
            List.of("all", "queues", "classic_queues", "quorum_queues", "streams", "exchanges");

    private static final Set<String> STREAM_KEYS =
            Set.of("max-age", "stream-max-segment-size-bytes", "initial-cluster-size");
    private static final Set<String> QUORUM_KEYS = Set.of(
            "delivery-limit",
            "dead-letter-strategy",
            "max-in-memory-length",
            "max-in-memory-bytes",
            "target-group-size");
    private static final Set<String> CLASSIC_KEYS = Set.of(
            "queue-mode",
            "queue-master-locator",
            "ha-mode",
            "ha-params",
            "ha-sync-mode",
            "ha-promote-on-shutdown",
            "ha-promote-on-failure");

    boolean accepts(PolicyDefinition policy) {
        return isSelectedBy(policy) && foreignKeys(policy).isEmpty();
    }

    /** Whether the {@code apply-to} of a policy includes this target. */
    boolean isSelectedBy(PolicyDefinition policy) {
        return switch (policy.applyTo()) {
            case "all" -> this != EXCHANGE || policy.kind() == PolicyDefinition.Kind.POLICY;
            case "queues" -> this != EXCHANGE;
            case "classic_queues" -> this == CLASSIC_QUEUE;
            case "quorum_queues" -> this == QUORUM_QUEUE;
            case "exchanges" -> this == EXCHANGE;
            default -> false;
        };
    }

    /** Returns the keys of a policy that belong to other queue types. */
    List<String> foreignKeys(PolicyDefinition policy) {
        Set<String> foreign = switch (this) {
            case CLASSIC_QUEUE -> Sets.union(STREAM_KEYS, QUORUM_KEYS);
            case QUORUM_QUEUE -> Sets.union(STREAM_KEYS, CLASSIC_KEYS);
            case EXCHANGE -> Set.of();
        };
        return policy.definition().keySet().stream().filter(foreign::contains).toList();
    }

    String plural() {
        return name().toLowerCase(Locale.ROOT).replace('_', ' ') + "s";
    }
}
