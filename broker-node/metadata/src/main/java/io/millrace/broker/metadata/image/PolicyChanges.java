package io.millrace.broker.metadata.image;

import io.millrace.broker.metadata.exchange.ExchangeEntry;
import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.broker.metadata.policy.PolicyMatcher;
import io.millrace.broker.metadata.policy.PolicySet;
import io.millrace.broker.metadata.policy.PolicyTarget;
import io.millrace.broker.metadata.policy.QueueConfig;
import io.millrace.broker.metadata.policy.StoredPolicy;
import io.millrace.broker.metadata.quota.SharedLimit;
import io.millrace.broker.name.Namespace;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.internal.v1.PolicyCommand;
import io.millrace.management.PolicyDefinition.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Changes the policies in a {@link ClusterImage}. The same change copies them to the topics of the matching queues, so no
 * image has a queue without its policies. Pure; changes are idempotent, and the limits are part of the storage format.
 */
public final class PolicyChanges {
    static final int MAX_POLICIES = 1_000;
    private static final int MAX_NAMESPACE_BYTES = 256 << 10;
    private static final int MAX_CLUSTER_BYTES = 4 << 20;

    private PolicyChanges() {}

    /** Returns what a command changes. */
    public static Outcome decide(ClusterImage image, PolicyCommand command) {
        Namespace namespace = Namespace.ofStored(command.getNamespace());
        PolicySet before = image.policies(namespace);
        PolicySet after = switch (command.getCommandCase()) {
            case PUT -> before.withAll(PolicySet.of(command.getPut()).all());
            case REMOVE ->
                before.without(
                        command.getRemove().getOperator() ? Kind.OPERATOR : Kind.POLICY,
                        command.getRemove().getName());
            case SET_QUORUM_DEFAULT -> new PolicySet(before.all(), command.getSetQuorumDefault());
            case COMMAND_NOT_SET -> throw new IllegalArgumentException("the entry has no command");
        };
        Fault fault = image.namespaces().contains(namespace) ? excess(image, namespace, after) : namespace.unknown();
        if (fault != null) {
            return new Outcome.Refused(fault);
        }
        if (after.equals(before)) {
            return new Outcome.Unchanged();
        }
        TopicSet topics = image.topics();
        for (Topic topic :
                changedTopics(image, namespace, after, PolicyMatcher.applying(PolicyMatcher.NAMESPACE_STEPS))) {
            topics = topics.with(topic);
        }
        return Outcome.changed(image.next()
                .namespaces(image.namespaces().withPolicies(namespace, after))
                .topics(topics)
                .build());
    }

    /**
     * Returns the topics that would change if a namespace had other policies, as they would then be.
     *
     * @throws io.millrace.error.FaultException INVALID_REQUEST or QUOTA_EXCEEDED if the policies exceed a limit
     */
    public static List<Topic> preview(ClusterImage image, Namespace namespace, PolicySet after) {
        Fault fault = excess(image, namespace, after);
        if (fault != null) {
            throw fault.asException();
        }
        long own = image.policies(namespace).bytes();
        if (after.bytes() > own
                && SharedLimit.appliesTo(
                        namespace, image.quotas(), image.namespaces().all().size())) {
            new SharedLimit("bytes of policies", MAX_CLUSTER_BYTES)
                    .check(namespace, after.bytes(), totalBytes(image) - own);
        }
        PolicyMatcher matcher = PolicyMatcher.checking(PolicyMatcher.NAMESPACE_STEPS);
        if (lacking(after, image.policies(namespace)).stream()
                .anyMatch(policy -> policy.appliesTo(PolicyTarget.EXCHANGE))) {
            for (ExchangeEntry exchange : image.exchanges(namespace).all()) {
                after.checkName(PolicyTarget.EXCHANGE, exchange.name());
                var _ = after.choose(Kind.POLICY, PolicyTarget.EXCHANGE, exchange.name(), matcher);
            }
        }
        return changedTopics(image, namespace, after, matcher);
    }

    /** The kinds have separate limits in a namespace, so that its users cannot crowd out operator policies. */
    private static @Nullable Fault excess(ClusterImage image, Namespace namespace, PolicySet after) {
        for (Kind kind : Kind.values()) {
            PolicySet some = new PolicySet(
                    after.all().stream().filter(policy -> policy.kind() == kind).toList(), false);
            if (some.all().size() > MAX_POLICIES || some.bytes() > MAX_NAMESPACE_BYTES) {
                return Fault.of(
                        ErrorCode.INVALID_REQUEST,
                        namespace.resource(),
                        "A namespace can have at most " + MAX_POLICIES + " policies, with " + MAX_NAMESPACE_BYTES
                                + " bytes in total. Delete unused policies.");
            }
        }
        long growth = after.bytes() - image.policies(namespace).bytes();
        return growth > 0 && totalBytes(image) + growth > MAX_CLUSTER_BYTES
                ? Fault.of(
                        ErrorCode.INVALID_REQUEST,
                        namespace.resource(),
                        "The policies of a cluster can have at most " + MAX_CLUSTER_BYTES
                                + " bytes in total. Delete unused policies.")
                : null;
    }

    private static long totalBytes(ClusterImage image) {
        return image.namespaces().policies().values().stream()
                .mapToLong(PolicySet::bytes)
                .sum();
    }

    /** Only a queue that loses its policy, or that a new one matches, is compared with all policies. */
    private static List<Topic> changedTopics(
            ClusterImage image, Namespace namespace, PolicySet after, PolicyMatcher matcher) {
        List<StoredPolicy> added = lacking(after, image.policies(namespace));
        List<StoredPolicy> removed = lacking(image.policies(namespace), after);
        List<Topic> changed = new ArrayList<>();
        for (Topic topic : image.topicsByName(namespace)) {
            QueueEntry queue = QueuePolicy.declaredQueue(topic);
            QueueConfig config = topic.queueConfig();
            if (queue != null
                    && (removed.stream().anyMatch(policy -> policy.name().equals(config.policy(policy.kind())))
                            || added.stream()
                                    .anyMatch(policy -> matcher.matches(policy, config.type(), queue.name())))) {
                Topic next = applied(topic, after, matcher);
                if (!next.equals(topic)) {
                    changed.add(next);
                }
            }
        }
        return changed;
    }

    private static List<StoredPolicy> lacking(PolicySet policies, PolicySet from) {
        Set<StoredPolicy> known = Set.copyOf(from.all());
        return policies.all().stream().filter(policy -> !known.contains(policy)).toList();
    }

    /** Returns a topic with the policies that match its AMQP queue. */
    public static Topic applied(Topic topic, PolicySet policies) {
        return applied(topic, policies, PolicyMatcher.applying(PolicyMatcher.NAME_STEPS));
    }

    private static Topic applied(Topic topic, PolicySet policies, PolicyMatcher matcher) {
        QueueEntry queue = QueuePolicy.declaredQueue(topic);
        if (queue != null && queue.isDraining()) {
            // Its dead letters keep the route that they had at its deletion.
            return topic;
        }
        QueueConfig config = topic.queueConfig();
        // The operator policy comes first, so that expensive patterns of users cannot use up its steps.
        for (Kind kind : List.of(Kind.OPERATOR, Kind.POLICY)) {
            StoredPolicy chosen = queue != null && config.takesPolicies()
                    ? policies.choose(kind, config.type(), queue.name(), matcher)
                            .orElse(null)
                    : null;
            if (chosen != null || !config.policy(kind).isEmpty()) {
                config = config.withPolicy(kind, chosen);
            }
        }
        Topic next = topic.withQueueConfig(config);
        return queue == null ? next : DeadLetterRoute.carriedOver(topic, next, queue);
    }
}
