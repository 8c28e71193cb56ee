package io.millrace.broker.manage;

import com.google.common.collect.Multimaps;
import io.millrace.broker.access.Caller;
import io.millrace.broker.manage.DefinitionFile.Item;
import io.millrace.broker.manage.ImportTarget.Mode;
import io.millrace.broker.manage.SkippedItems.Severity;
import io.millrace.broker.metadata.policy.PolicyKey;
import io.millrace.broker.metadata.topic.PolicyAdmin;
import io.millrace.broker.name.NamePattern;
import io.millrace.broker.name.Namespace;
import io.millrace.error.FaultException;
import io.millrace.management.ChangeImpact;
import io.millrace.management.PolicyDefinition;
import io.millrace.management.QueueDefinition;
import io.millrace.protocol.Faults;
import io.millrace.text.Quote;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The policies of one import. Those of a virtual host are stored together or not at all, because a missing policy would
 * leave its queues to one with a lower priority. If they cannot be stored, they become arguments of the file's queues in
 * that virtual host. Only {@link #convert} is thread safe.
 */
final class PolicyImport {
    private static final long CONVERSION_STEPS = 100_000_000;

    private final ImportTarget target;
    private final PolicyAdmin admin;
    private final SkippedItems skipped;
    private final boolean mergesVhosts;
    private final NamePattern.Budget budget = new NamePattern.Budget(CONVERSION_STEPS);
    private final List<List<Item<PolicyDefinition>>> storable = new ArrayList<>();
    private final Map<Layer, List<Policy>> converted = new HashMap<>();

    /** One policy of each layer applies to a queue. */
    private record Layer(Namespace vhost, PolicyDefinition.Kind kind) {}

    /** @param dropped the waiting messages that the policies remove from their queues */
    record Result(int stored, int created, long dropped) {
        static final Result NONE = new Result(0, 0, 0);

        Result plus(Result other) {
            return new Result(stored + other.stored, created + other.created, dropped + other.dropped);
        }
    }

    PolicyImport(ImportTarget target, SkippedItems skipped, boolean mergesVhosts) {
        this.target = target;
        this.admin = target.namespaces.policies();
        this.skipped = skipped;
        this.mergesVhosts = mergesVhosts;
    }

    /** Decides which policies are stored and which are converted. */
    void plan(List<Item<PolicyDefinition>> policies) {
        for (Collection<Item<PolicyDefinition>> group :
                Multimaps.index(policies, this::vhost).asMap().values()) {
            List<Item<PolicyDefinition>> items =
                    group.stream().filter(item -> !refusesMisspelling(item)).toList();
            if (items.isEmpty()) {
                continue;
            }
            String obstacle = obstacle(items);
            if (obstacle == null) {
                storable.add(items);
            } else {
                items.forEach(item -> planConversion(item, obstacle));
            }
        }
    }

    /**
     * A policy without its dead-letter exchange, for example, would drop the messages that it was meant to keep. If it is
     * stored like that already, a refusal would save none.
     */
    private boolean refusesMisspelling(Item<PolicyDefinition> item) {
        Map<String, @Nullable Object> definition = item.value().definition();
        for (String key : definition.keySet()) {
            Optional<PolicyKey> meant = PolicyKey.safeguardMeantBy(key, definition);
            if (meant.isPresent() && !isStored(item)) {
                report(
                        item,
                        Severity.FAILED,
                        "The key " + Quote.of(key)
                                + " is unknown, and the policy could drop messages without it. Write '"
                                + meant.get().text() + "'.");
                return true;
            }
        }
        return false;
    }

    private boolean isStored(Item<PolicyDefinition> item) {
        return !mergesVhosts
                && admin.get(
                                target.caller.in(target.namespace(item)),
                                item.value().kind(),
                                item.name())
                        .filter(definitions(List.of(item))::contains)
                        .isPresent();
    }

    private Namespace vhost(Item<?> item) {
        return mergesVhosts ? target.origin(item) : target.namespace(item);
    }

    /** Returns why the policies of a virtual host cannot be stored, or null if they can. */
    private @Nullable String obstacle(List<Item<PolicyDefinition>> items) {
        if (mergesVhosts) {
            return "It would also apply to the queues of the other virtual hosts.";
        }
        try {
            var _ = admin.previewPut(target.enter(items.get(0)), definitions(items));
            return null;
        } catch (FaultException e) {
            DefinitionImport.stopIfRetryable(items.get(0), e.fault());
            return e.fault().message()
                    + (e.fault().resource().isEmpty() ? "" : " (" + e.fault().resource() + ")");
        }
    }

    /** Returns policies without their unknown keys, such as those of RabbitMQ's plugins. */
    private static List<PolicyDefinition> definitions(List<Item<PolicyDefinition>> items) {
        return items.stream()
                .map(Item::value)
                .map(policy -> {
                    Map<String, @Nullable Object> known = new TreeMap<>(policy.definition());
                    known.keySet().removeIf(key -> !PolicyKey.isAccepted(key));
                    return known.isEmpty()
                            ? policy
                            : new PolicyDefinition(
                                    policy.kind(),
                                    policy.name(),
                                    policy.pattern(),
                                    policy.applyTo(),
                                    policy.priority(),
                                    known);
                })
                .toList();
    }

    private void planConversion(Item<PolicyDefinition> item, String obstacle) {
        converted
                .computeIfAbsent(new Layer(vhost(item), item.value().kind()), any -> new ArrayList<>())
                .add(Policy.of(item.value()));
        List<String> lost = Policy.unsupportedKeys(item.value());
        report(
                item,
                Severity.INCOMPLETE,
                "The policy is not stored, and only sets arguments of the file's new queues"
                        + (lost.isEmpty() ? "" : ", without " + String.join(", ", lost)) + ". " + obstacle);
    }

    /** Returns a queue with the arguments of the converted policies that match it. */
    synchronized QueueDefinition convert(Item<?> item, QueueDefinition queue) {
        QueueDefinition result = queue;
        for (PolicyDefinition.Kind kind : List.of(PolicyDefinition.Kind.POLICY, PolicyDefinition.Kind.OPERATOR)) {
            Optional<Policy> chosen =
                    Policy.choose(converted.getOrDefault(new Layer(vhost(item), kind), List.of()), queue, budget);
            result = chosen.isPresent() ? chosen.get().apply(result) : result;
        }
        return result;
    }

    /** Stores the other policies. */
    Result store(Policies policies) {
        Result total = Result.NONE;
        for (List<Item<PolicyDefinition>> items : storable) {
            try {
                total = total.plus(store(target.enter(items.get(0)), items, policies));
            } catch (FaultException e) {
                DefinitionImport.stopIfRetryable(items.get(0), e.fault());
                items.forEach(item -> report(item, Severity.FAILED, e.fault().message()));
            }
        }
        return total;
    }

    private Result store(Caller caller, List<Item<PolicyDefinition>> items, Policies policies) {
        List<Item<PolicyDefinition>> missing = new ArrayList<>();
        for (Item<PolicyDefinition> item : items) {
            Optional<PolicyDefinition> known = admin.get(caller, item.value().kind(), item.name());
            Map<Boolean, List<String>> ignored = PolicyKey.ignored(item.value().definition()).stream()
                    .collect(Collectors.partitioningBy(PolicyKey::isAccepted));
            if (known.isEmpty()) {
                missing.add(item);
            } else if (target.mode == Mode.START && !known.get().equals(item.value())) {
                report(
                        item,
                        Severity.FAILED,
                        "The policy already exists with different values, and was not changed. To replace it, run 'millrace definitions import'.");
            }
            ignored.forEach((isKnown, keys) -> {
                if (!keys.isEmpty()) {
                    report(
                            item,
                            Severity.INCOMPLETE,
                            (isKnown
                                            ? "These keys have no effect in Millrace: "
                                            : "These keys are unknown, and are not stored: ")
                                    + String.join(", ", keys) + ".");
                }
            });
        }
        List<PolicyDefinition> wanted = definitions(target.mode == Mode.START ? missing : items);
        long dropped = countRemoved(caller.namespace(), policies.planPut(caller, wanted));
        if (target.mode == Mode.START && dropped > 0) {
            missing.forEach(
                    item -> report(
                            item,
                            Severity.FAILED,
                            "The new policies of the virtual host could remove waiting messages. To apply them, run 'millrace definitions import'."));
            return new Result(items.size() - missing.size(), 0, 0);
        }
        if (target.mode != Mode.PREVIEW) {
            admin.putAll(caller, wanted);
        }
        return new Result(items.size(), missing.size(), dropped);
    }

    /** Returns how many messages a plan removes. Zero is returned only if all matching queues were counted. */
    static long countRemoved(Namespace namespace, ChangeImpact impact) {
        long removed = impact.dropped() + impact.deadLettered();
        if (removed > 0 || impact.isExact()) {
            return removed;
        }
        throw Faults.unavailable(
                namespace.resource(),
                "Cannot determine whether the policies would remove messages, because the leader of a matching queue did not respond.");
    }

    private void report(Item<?> item, Severity severity, String reason) {
        skipped.add(item, target.namespace(item), severity, reason);
    }
}
