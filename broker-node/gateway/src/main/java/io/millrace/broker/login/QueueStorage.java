package io.millrace.broker.login;

import io.millrace.broker.access.Access;
import io.millrace.broker.access.Access.QueueSource;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.name.QualifiedName;
import io.millrace.broker.name.TopicName;
import java.util.List;
import java.util.function.Supplier;

/**
 * Relates queues to the topics that store their messages, so that the rules of each protect the other. A topic that the
 * AMQP listener has created is named {@code amqp-QUEUE-RANDOM}, with the queue's name cut and reduced to the characters
 * of topics. Thread safe.
 */
public record QueueStorage(Supplier<ClusterImage> image) {
    /** The number of characters of a queue's name that the name of its topic contains. */
    private static final int MAX_READABLE = 200;

    /** Returns the queue whose messages a topic stores; empty: the topic is an ordinary one. */
    public List<String> queues(QualifiedName name) {
        Topic topic =
                name.name().startsWith(Access.STORAGE_PREFIX) ? image.get().topic(name) : null;
        if (topic == null || !isStorage(topic)) {
            return List.of();
        }
        String readable = readable(topic);
        List<String> own = owners(topic);
        if (!own.isEmpty()) {
            return own;
        }
        boolean mayHaveHadOtherName = readable.contains("-") || readable.length() == MAX_READABLE;
        return mayHaveHadOtherName ? List.of(readable, Resource.EVERY_QUEUE.name()) : List.of(readable);
    }

    /**
     * Returns the topic of a queue, unless it was created for that queue. {@link Resource#EVERY_QUEUE} has the topics of
     * all such queues that a dead letter can reach by its routing key.
     */
    public List<QueueSource> sources(QualifiedName queue) {
        if (queue.name().equals(Resource.EVERY_QUEUE.name())) {
            return image.get().topics().withQueues().stream()
                    .filter(topic -> topic.namespace().equals(queue.namespace()))
                    .flatMap(topic -> topic.queues().keySet().stream().flatMap(name -> sources(topic, name).stream()))
                    .filter(source -> source.group().isEmpty())
                    .toList();
        }
        Topic topic = image.get().queueTopic(queue);
        return topic == null ? List.of() : sources(topic, queue.name());
    }

    /** Returns the topic of one of its queues, unless it was created for that queue. */
    public static List<QueueSource> sources(Topic topic, String name) {
        QueueEntry queue = topic.queues().get(name);
        // Several names can reduce to the one in the topic's name. Then each queue needs the rights of the others.
        return queue == null || (isStorage(topic) && owners(topic).equals(List.of(queue.sourceName())))
                ? List.of()
                : List.of(new QueueSource(topic.name(), queue.group(), queue.creator()));
    }

    /** Other queues may have been added to the topic, and its own queue may have been deleted without it. */
    private static List<String> owners(Topic topic) {
        String readable = readable(topic);
        return topic.queues().values().stream()
                .map(QueueEntry::sourceName)
                .filter(queue -> isReadable(queue, readable))
                .distinct()
                .toList();
    }

    private static boolean isStorage(Topic topic) {
        return topic.name().startsWith(Access.STORAGE_PREFIX)
                && topic.queueConfig().isDeclared();
    }

    private static String readable(Topic topic) {
        int start = Access.STORAGE_PREFIX.length();
        return topic.name().substring(start, Math.max(start, topic.name().lastIndexOf('-')));
    }

    private static boolean isReadable(String queue, String readable) {
        return TopicName.withLegalCharacters(queue.substring(0, Math.min(queue.length(), MAX_READABLE)))
                .equals(readable);
    }
}
