package io.millrace.amqp.queue;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.QueuePolicy;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.name.QualifiedName;
import java.util.Collection;
import java.util.List;

/** A queue as clients see it, and the topic with its messages. Immutable. */
public final class AmqpQueue {
    private final Topic topic;
    private final QueueEntry entry;
    private final QueuePolicy policy;

    public AmqpQueue(Topic topic, QueueEntry entry) {
        this.topic = topic;
        this.entry = entry;
        this.policy = QueuePolicy.of(topic, entry);
    }

    /** Returns the queues of some topics. */
    public static List<AmqpQueue> of(Collection<Topic> topics) {
        return topics.stream()
                .flatMap(topic -> topic.queues().values().stream().map(entry -> new AmqpQueue(topic, entry)))
                .toList();
    }

    public String name() {
        return entry.name();
    }

    public QualifiedName qualifiedName() {
        return topic.namespace().qualify(entry.name());
    }

    public Topic topic() {
        return topic;
    }

    public QueueEntry entry() {
        return entry;
    }

    public Declaration declared() {
        return Declaration.ofStored(topic.foreignConfig());
    }

    /** Returns the rules that were in force when the queue was found. */
    public QueuePolicy policy() {
        return policy;
    }

    /** Returns the queue as an image has it, or this one if it is deleted. */
    public AmqpQueue asOf(ClusterImage image) {
        Topic now = image.topic(topic.id());
        QueueEntry known = now == null ? null : now.queues().get(name());
        return now == null || known == null || !known.id().equals(entry.id()) ? this : new AmqpQueue(now, known);
    }

    /** Whether the queue is deleted with its last consumer. */
    public boolean isAutoDelete() {
        return topic.queueConfig().isAutoDelete();
    }

    /** Whether messages that clients reject become dead letters. Else they are dropped. */
    public boolean hasDeadLetters() {
        return policy.hasDeadLetters();
    }

    /** Whether a client of AMQP declared the queue. */
    public boolean isDeclared() {
        return topic.queueConfig().isDeclared();
    }

    /** Whether a message that returns to the queue counts as a failed delivery. */
    public boolean countsReturns() {
        return policy.countsReturns();
    }
}
