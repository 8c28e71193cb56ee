package io.millrace.broker.access;

import io.millrace.broker.access.Access.QueueSource;
import io.millrace.broker.access.Rules.Decision;
import io.millrace.broker.name.Namespace;
import java.util.List;

/** Applies the rules to one user. Where records have two names, as a topic and as a queue, the rules of both apply. */
record UserRights(Access access, Rules rules, Principal client, Namespace namespace) {
    Decision decide(Operation operation, Resource resource) {
        Decision own = byName(operation, resource);
        if (!own.isAllowed()) {
            return own;
        }
        return switch (resource.kind()) {
            case TOPIC -> onTopic(own, operation, resource);
            case QUEUE ->
                onQueue(own, operation, resource, access.queueSources().apply(namespace.qualify(resource.name())));
            default -> own;
        };
    }

    private Decision byName(Operation operation, Resource resource) {
        return rules.decide(client, operation, namespace, resource);
    }

    /** Rules for topics are also those for exchanges, so a wide one does not open the messages of a queue. */
    private Decision onTopic(Decision own, Operation operation, Resource topic) {
        boolean isWide = !names(own, Resource.Kind.TOPIC, Access.STORAGE_PREFIX);
        Decision result = own;
        for (String name : access.storedQueues().apply(namespace.qualify(topic.name()))) {
            Resource queue = Resource.queue(name);
            result = both(result, byName(operation.onQueue(), queue), isWide && !queue.equals(Resource.EVERY_QUEUE));
        }
        return result;
    }

    /** Whether the rules of a topic let a user who may write to a queue on it do so. */
    boolean mayWriteThrough(Resource queue, QueueSource source) {
        return onQueue(new Decision(true, null), Operation.WRITE, queue, List.of(source))
                .isAllowed();
    }

    private Decision onQueue(Decision own, Operation operation, Resource queue, List<QueueSource> sources) {
        Decision result = own;
        for (QueueSource source : sources) {
            Resource topic = Resource.topic(source.topic());
            if (!source.group().isEmpty()) {
                // No user has chosen to expose this topic, so a wide rule for queues does not open it.
                boolean isWide = !names(own, Resource.Kind.QUEUE, Access.SHARE_PREFIX);
                result = both(result, decide(operation.onSharedTopic(), topic), isWide);
                result = both(result, byName(operation.onShareGroup(), Resource.group(source.group())), isWide);
            } else if (operation == Operation.READ && !queue.equals(Resource.EVERY_QUEUE)) {
                result = both(result, decide(operation, topic), false);
            } else if (operation == Operation.WRITE) {
                result = both(result, decide(operation, topic), isClosed(queue, source));
            }
        }
        return result;
    }

    /** A reader of a topic must not make itself or others its writers by creating a queue on it. */
    private boolean isClosed(Resource queue, QueueSource source) {
        return !queue.equals(Resource.EVERY_QUEUE)
                && (source.creator() == QueueCreator.READER
                        || (byName(Operation.CREATE, queue).isAllowed()
                                && decide(Operation.READ, Resource.topic(source.topic()))
                                        .isAllowed()));
    }

    /** @param needsRule whether the other name needs a rule that allows it. A rule that denies it always applies */
    private static Decision both(Decision first, Decision other, boolean needsRule) {
        return first.isAllowed() && !other.isAllowed() && (needsRule || other.decisive() != null) ? other : first;
    }

    /** Whether the decisive rule was written for the names that the broker generates, and not only matches them. */
    private static boolean names(Decision decision, Resource.Kind kind, String prefix) {
        Rule rule = decision.decisive();
        return rule != null && rule.kind() == kind && rule.name().startsWith(prefix);
    }
}
