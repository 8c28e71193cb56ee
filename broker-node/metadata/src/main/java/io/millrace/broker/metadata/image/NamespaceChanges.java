package io.millrace.broker.metadata.image;

import io.millrace.broker.metadata.exchange.ExchangeSet;
import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.broker.metadata.quota.QuotaEntity;
import io.millrace.broker.name.Namespace;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import java.util.function.Predicate;

/** Creates and removes the namespaces of a {@link ClusterImage}. Pure; the limit is part of the storage format. */
public final class NamespaceChanges {
    static final int MAX_NAMESPACES = 10_000;

    private NamespaceChanges() {}

    /** Creates a namespace. Idempotent. */
    public static Outcome put(ClusterImage image, Namespace namespace) {
        Fault fault = namespace.nameFault();
        if (fault != null) {
            return new Outcome.Refused(fault);
        }
        if (image.namespaces().contains(namespace)) {
            return new Outcome.Unchanged();
        }
        if (image.namespaces().all().size() >= MAX_NAMESPACES) {
            return refused(
                    ErrorCode.INVALID_REQUEST,
                    namespace,
                    "The maximum number of namespaces (" + MAX_NAMESPACES
                            + ") has been reached. Delete unused namespaces.");
        }
        return Outcome.changed(image.withNamespaces(image.namespaces().with(namespace, ExchangeSet.EMPTY)));
    }

    /** Removes a namespace with its exchanges, rules and quotas. Topics that are being deleted do not prevent it. Idempotent. */
    public static Outcome remove(ClusterImage image, Namespace namespace) {
        return remove(image, namespace, topic -> false);
    }

    /** Returns the outcome that a removal would have after the deletion of some topics. */
    public static Outcome remove(ClusterImage image, Namespace namespace, Predicate<Topic> isDeleted) {
        if (namespace.isDefault()) {
            return refused(ErrorCode.INVALID_REQUEST, namespace, "The default namespace cannot be deleted.");
        }
        if (!image.namespaces().contains(namespace)) {
            return new Outcome.Unchanged();
        }
        long topics = image.topicsByName(namespace).stream()
                .filter(topic -> topic.state() != Topic.State.DELETING && !isDeleted.test(topic))
                .count();
        if (topics > 0) {
            return refused(
                    ErrorCode.NAMESPACE_NOT_EMPTY,
                    namespace,
                    "The namespace has " + topics + " topic(s). Delete them first.");
        }
        if (image.links().values().stream().anyMatch(link -> link.namespace().equals(namespace))) {
            return refused(
                    ErrorCode.NAMESPACE_NOT_EMPTY,
                    namespace,
                    "A link copies into the namespace. Delete the link first.");
        }
        long users = image.access().users().values().stream()
                .filter(user -> user.namespace().equals(namespace))
                .count();
        if (users > 0) {
            return refused(
                    ErrorCode.NAMESPACE_NOT_EMPTY,
                    namespace,
                    "The namespace has " + users + " user(s). Delete them, or move them to another namespace.");
        }
        return Outcome.changed(image.withoutQuotas(QuotaEntity.of(namespace))
                .withAccess(image.access().withoutRules(namespace))
                .withNamespaces(image.namespaces().without(namespace)));
    }

    private static Outcome refused(ErrorCode code, Namespace namespace, String message) {
        return Outcome.refused(code, namespace.resource(), message);
    }
}
