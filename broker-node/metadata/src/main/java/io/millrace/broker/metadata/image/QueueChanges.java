package io.millrace.broker.metadata.image;

import io.millrace.broker.metadata.image.ClusterImage.NewTopic;
import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.broker.metadata.image.Formats.Capability;
import io.millrace.broker.name.Namespace;
import io.millrace.error.ErrorCode;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.UUID;

/** Changes the queues in a {@link ClusterImage}. Pure; changes are idempotent. */
public final class QueueChanges {
    /** The name of a draining queue has this many code points of its former name, so that it is never too long. */
    private static final int KEPT_CODE_POINTS = 50;

    private QueueChanges() {}

    /** Creates a queue in state CREATING, or advances the state of an existing one, never back. */
    public static Outcome put(ClusterImage image, UUID topicId, QueueEntry wanted) {
        Topic topic = image.topic(topicId);
        if (topic == null || topic.state() != Topic.State.LIVE) {
            return refused(
                    ErrorCode.UNKNOWN_TOPIC,
                    wanted.name(),
                    "The queue's topic was deleted, or is still being created.");
        }
        if (wanted.mirrored() && !topic.mode().isMirrored()) {
            return refused(
                    ErrorCode.QUEUE_NOT_READY, wanted.name(), "The queue's topic was promoted meanwhile. Try again.");
        }
        QueueEntry known = topic.queues().get(wanted.name());
        QueueEntry.State before = known == null ? null : known.state();
        if ((topic.isGrowing() || topic.isSplitting()) && wanted.state() != before) {
            // The shards of the new partitions attach the queues that the topic has now.
            return refused(
                    ErrorCode.QUEUE_NOT_READY,
                    wanted.name(),
                    "Partitions of the topic are still being created. Try again.");
        }
        if (known != null && known.id().equals(wanted.id())) {
            if (wanted.state().compareTo(known.state()) < 0) {
                return refused(ErrorCode.QUEUE_NOT_READY, wanted.name(), "The queue is being deleted.");
            }
            return known.equals(wanted) ? new Outcome.Unchanged() : with(image, topic, wanted);
        }
        if (wanted.state() != QueueEntry.State.CREATING) {
            return refused(ErrorCode.UNKNOWN_QUEUE, wanted.name(), "The queue no longer exists.");
        }
        return image.queueTopic(topic.namespace().qualify(wanted.name())) != null
                ? refused(ErrorCode.QUEUE_ALREADY_EXISTS, wanted.name(), "A queue with this name already exists.")
                : with(image, topic, wanted);
    }

    /**
     * Creates a topic with one partition and its only queue, both LIVE. The leader of the partition's shard creates the
     * partition: see {@link Topic#isPending}.
     */
    public static Outcome declare(ClusterImage image, NewTopic topic, QueueEntry queue) {
        Topic known = image.queueTopic(topic.namespace().qualify(queue.name()));
        if (known != null) {
            return known.id().equals(topic.id())
                    ? new Outcome.Unchanged() // a retry
                    : refused(ErrorCode.QUEUE_ALREADY_EXISTS, queue.name(), "A queue with this name already exists.");
        }
        if (topic.partitions() != 1 || queue.state() != QueueEntry.State.LIVE) {
            return refused(
                    ErrorCode.INVALID_REQUEST,
                    queue.name(),
                    "A queue can be created together with its topic only in state LIVE, and with exactly one partition.");
        }
        return TopicChanges.create(
                image,
                topic,
                created -> PolicyChanges.applied(created.declared(queue), image.policies(topic.namespace())));
    }

    /** Deletes a topic with its only queue. The leader of the partition's shard deletes the partition. */
    public static Outcome drop(ClusterImage image, UUID topicId, UUID queue) {
        Topic topic = image.topic(topicId);
        QueueEntry known = topic == null ? null : topic.queueWithId(queue);
        if (topic == null || known == null) {
            return new Outcome.Unchanged();
        }
        if (SchemasTopic.isOwned(topic)) {
            return new Outcome.Refused(SchemasTopic.refusal("delete the topic"));
        }
        if (topic.queues().size() != 1 || topic.partitions().size() != 1 || topic.state() != Topic.State.LIVE) {
            return refused(
                    ErrorCode.INVALID_REQUEST,
                    known.name(),
                    "Cannot delete the queue together with its topic, because the topic has other queues or more than one partition.");
        }
        return Outcome.changed(ExchangeChanges.withoutQueue(
                image.withTopic(topic.dropped()), topic.namespace().qualify(known.name())));
    }

    /** LIVE → DRAINING. The queue loses its bindings, and its name is free. */
    public static Outcome drain(ClusterImage image, UUID topicId, UUID queue, boolean keepsTopic) {
        Topic topic = image.topic(topicId);
        QueueEntry known = topic == null ? null : topic.queueWithId(queue);
        if (topic == null || topic.state() != Topic.State.LIVE || known == null || !known.isActive()) {
            return new Outcome.Unchanged();
        }
        QueueEntry draining = known.draining(drainingName(image, topic.namespace(), known));
        Map<String, QueueEntry> queues = new HashMap<>(topic.queues());
        queues.remove(known.name());
        queues.put(draining.name(), draining);
        Topic next = (keepsTopic ? topic : topic.endingWith(draining)).withQueues(queues);
        return Outcome.changed(ExchangeChanges.withoutQueue(
                image.withTopic(next), topic.namespace().qualify(known.name())));
    }

    private static String drainingName(ClusterImage image, Namespace namespace, QueueEntry queue) {
        int[] kept = queue.name().codePoints().limit(KEPT_CODE_POINTS).toArray();
        for (int number = (int) queue.id().getLeastSignificantBits(); ; number++) {
            String name = new String(kept, 0, kept.length) + ".deleted-"
                    + HexFormat.of().toHexDigits(number);
            if (image.queueTopic(namespace.qualify(name)) == null) {
                return name;
            }
        }
    }

    private static Outcome with(ClusterImage image, Topic topic, QueueEntry queue) {
        Map<String, QueueEntry> next = new HashMap<>(topic.queues());
        next.put(queue.name(), queue);
        return Outcome.changed(withQueues(image, topic, next));
    }

    public static Outcome remove(ClusterImage image, UUID topicId, UUID queue) {
        Topic topic = image.topic(topicId);
        QueueEntry known = topic == null ? null : topic.queueWithId(queue);
        if (topic == null || known == null) {
            return new Outcome.Unchanged();
        }
        if (topic.endsWith(known)) {
            return drop(image, topicId, queue);
        }
        Map<String, QueueEntry> next = new HashMap<>(topic.queues());
        next.remove(known.name());
        // A native queue on the same topic must not inherit the policies of the AMQP queue.
        Topic kept = image.has(Capability.POLICY_EXEMPTIONS)
                        && !known.mirrored()
                        && known.equals(QueuePolicy.declaredQueue(topic))
                ? topic.withQueueConfig(topic.queueConfig().exemptFromPolicies())
                : topic;
        return Outcome.changed(ExchangeChanges.withoutQueue(
                withQueues(image, kept, next), topic.namespace().qualify(known.name())));
    }

    private static ClusterImage withQueues(ClusterImage image, Topic topic, Map<String, QueueEntry> queues) {
        Topic next = topic.withQueues(queues);
        return image.withTopic(
                queues.keySet().equals(topic.queues().keySet())
                        ? next
                        : PolicyChanges.applied(next, image.policies(topic.namespace())));
    }

    private static Outcome refused(ErrorCode code, String queue, String message) {
        return Outcome.refused(code, QueueEntry.resource(queue), message);
    }
}
