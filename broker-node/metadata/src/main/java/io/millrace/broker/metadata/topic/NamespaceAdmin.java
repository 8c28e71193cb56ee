package io.millrace.broker.metadata.topic;

import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.NamespaceChanges;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.name.Namespace;
import io.millrace.error.ErrorCode;
import io.millrace.protocol.Faults;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates, lists and deletes namespaces, and admits callers to them. Thread safe; only changes block. */
public record NamespaceAdmin(MetadataShard metadata, Partitions partitions) {
    private static final Logger LOG = LoggerFactory.getLogger(NamespaceAdmin.class);

    /** A namespace, with the numbers of its topics and queues that the caller may describe. */
    public record Summary(Namespace namespace, int topics, int queues) {}

    /**
     * Returns the caller in a namespace. The fault does not tell a caller without rights whether the namespace exists.
     *
     * @throws io.millrace.error.FaultException INVALID_REQUEST, UNKNOWN_NAMESPACE, SHARD_UNAVAILABLE
     */
    public Caller enter(Caller caller, Namespace namespace) {
        Caller inside = caller.in(namespace);
        if (inside.mayEnter() && exists(namespace)) {
            return inside;
        }

        // The first image may be old, as after a start.
        if (partitions.currentImage(namespace.checked().resource()).namespaces().contains(namespace)
                && inside.mayEnter()) {
            return inside;
        }
        inside.reportRefusal(Operation.DESCRIBE, Resource.namespace(namespace));
        throw namespace.unknown().asException();
    }

    public PolicyAdmin policies() {
        return new PolicyAdmin(metadata);
    }

    /** Returns whether a namespace exists, as far as this broker knows. */
    public boolean exists(Namespace namespace) {
        return partitions.image().namespaces().contains(namespace);
    }

    public void create(Caller caller, Namespace namespace) {
        caller.administer(Operation.CREATE, Resource.namespace(namespace.checked()), false)
                .run(() -> put(namespace));
    }

    /** Creates a namespace, unless the caller can already use it. Returns whether it is new. */
    public boolean createIfMissing(Caller caller, Namespace namespace) {
        boolean isNew = wouldCreate(caller, namespace);
        if (isNew) {
            create(caller, namespace);
        }
        return isNew;
    }

    /** Makes the checks of {@link #createIfMissing} and returns its result, but creates nothing. */
    public boolean wouldCreate(Caller caller, Namespace namespace) {
        if (exists(namespace) && caller.in(namespace).mayEnter()) {
            return false;
        }
        var _ = caller.administer(Operation.CREATE, Resource.namespace(namespace.checked()), false);
        throwIfRefused(NamespaceChanges.put(metadata.image(), namespace));
        return true;
    }

    private static void throwIfRefused(ClusterImage.Outcome outcome) {
        if (outcome instanceof ClusterImage.Outcome.Refused refused) {
            throw refused.fault().asException();
        }
    }

    private void put(Namespace namespace) {
        if (metadata.image().namespaces().contains(namespace)) {
            throw Faults.failed(
                    ErrorCode.NAMESPACE_ALREADY_EXISTS,
                    namespace.resource(),
                    "A namespace with this name already exists.");
        }
        metadata.namespaces().put(namespace);
        metadata.changeLog(LOG).info("Created namespace {}", namespace);
    }

    /** Returns the namespaces that the caller may use, sorted by name. */
    public List<Summary> list(Caller caller) {
        Map<Namespace, List<Topic>> topics = metadata.image().topics().all().stream()
                .filter(topic -> topic.state() == Topic.State.LIVE)
                .collect(Collectors.groupingBy(Topic::namespace));
        return metadata.image().namespaces().all().stream()
                .sorted()
                .map(caller::in)
                .filter(Caller::mayEnter)
                .map(inside -> summary(inside, topics.getOrDefault(inside.namespace(), List.of())))
                .toList();
    }

    private static Summary summary(Caller caller, List<Topic> topics) {
        return new Summary(
                caller.namespace(),
                (int) topics.stream()
                        .filter(topic -> caller.may(Operation.DESCRIBE, Resource.topic(topic.name())))
                        .count(),
                (int) topics.stream()
                        .flatMap(topic -> topic.queues().keySet().stream())
                        .filter(queue -> caller.may(Operation.DESCRIBE, Resource.queue(queue)))
                        .count());
    }

    /**
     * Deletes a namespace without topics, groups and users. Its exchanges and rules are deleted with it.
     *
     * @param groups counts the groups of a caller's namespace, at all brokers
     */
    public void delete(Caller caller, Namespace namespace, ToIntFunction<Caller> groups) {
        delete(caller, namespace, groups, topic -> false, topics -> {});
    }

    /** Does the same, and first deletes some of its topics, unless something else prevents the deletion. */
    public void delete(
            Caller caller,
            Namespace namespace,
            ToIntFunction<Caller> groups,
            Predicate<Topic> isIncluded,
            Consumer<List<Topic>> deleteTopics) {
        caller.administer(Operation.DELETE, Resource.namespace(namespace.checked()), false)
                .run(() -> {
                    requireNoGroups(caller, namespace, groups);
                    ClusterImage image = metadata.image();
                    List<Topic> included = image.topicsByName(namespace).stream()
                            .filter(isIncluded)
                            .toList();
                    if (!included.isEmpty()) {
                        throwIfRefused(NamespaceChanges.remove(image, namespace, isIncluded));
                        deleteTopics.accept(included);
                    }
                    metadata.namespaces().remove(namespace);
                    metadata.changeLog(LOG).info("Deleted namespace {}", namespace);
                });
    }

    private void requireNoGroups(Caller caller, Namespace namespace, ToIntFunction<Caller> groups) {
        Caller inside = enter(caller, namespace);
        int count = namespace.isDefault() ? 0 : groups.applyAsInt(inside); // the metadata refuses the default one
        if (count > 0) {
            throw Faults.failed(
                    ErrorCode.NAMESPACE_NOT_EMPTY,
                    namespace.resource(),
                    "The namespace has " + count + " group(s). Delete them first.");
        }
    }
}
