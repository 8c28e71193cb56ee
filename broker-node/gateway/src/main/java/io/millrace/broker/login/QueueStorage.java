package io.millrace.broker.login;

import io.millrace.broker.access.Access;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.name.QualifiedName;
import io.millrace.broker.name.TopicName;
import java.util.List;
import java.util.function.Supplier;

/**
 * Finds the queue for which the AMQP listener has created a topic. The rules of that queue protect the topic. Its name is
 * {@code amqp-QUEUE-RANDOM}, with the queue's name cut and reduced to the characters of topics. Thread safe.
 */
public record QueueStorage(Supplier<ClusterImage> image) {
    /** The number of characters of a queue's name that the name of its topic contains. */
    private static final int MAX_READABLE = 200;

    /** Returns the queue whose messages a topic stores; empty: the topic is an ordinary one. */
    public List<String> queues(QualifiedName name) {
        Topic topic =
                name.name().startsWith(Access.STORAGE_PREFIX) ? image.get().topic(name) : null;
        if (topic == null || !topic.queueConfig().isDeclared()) {
            return List.of();
        }
        String readable = topic.name()
                .substring(Access.STORAGE_PREFIX.length(), topic.name().lastIndexOf('-'));
        // Other queues may have been added to the topic, and its own queue may have been deleted without it.
        List<String> own = topic.queues().keySet().stream()
                .filter(queue -> isReadable(queue, readable))
                .toList();
        if (!own.isEmpty()) {
            return own;
        }
        boolean mayHaveHadOtherName = readable.contains("-") || readable.length() == MAX_READABLE;
        return mayHaveHadOtherName ? List.of(readable, Resource.EVERY_QUEUE.name()) : List.of(readable);
    }

    private static boolean isReadable(String queue, String readable) {
        return TopicName.withLegalCharacters(queue.substring(0, Math.min(queue.length(), MAX_READABLE)))
                .equals(readable);
    }
}
