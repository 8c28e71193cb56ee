package io.millrace.tiered.restore;

import com.google.common.base.Utf8;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.name.TopicName;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Gives free names to the queues of a restored topic whose own names are in use. Without its queues, the topic would lose
 * their backlog to retention. Such a copy has no limits, expiry or dead-letter target, because it must neither drop its
 * messages nor publish them a second time. Pure.
 *
 * @param image the metadata of the cluster to which the topic is added
 */
record QueueCopies(ClusterImage image) {
    private static final String SUFFIX = "-restored";

    /** Returns the new name of each queue whose name is in use, by that name. */
    Map<String, String> newNames(Topic topic) {
        Map<String, String> names = new HashMap<>();
        Predicate<String> isInUse = name -> image.queueTopic(topic.namespace().qualify(name)) != null;
        for (String name : new TreeSet<>(topic.queues().keySet())) {
            if (isInUse.test(name)) {
                names.put(
                        name,
                        freeName(name, isInUse.or(topic.queues()::containsKey).or(names::containsValue)));
            }
        }
        return names;
    }

    /** Returns the topic with a copy in place of each queue whose name is in use. */
    Topic renamed(Topic topic) {
        Map<String, String> names = newNames(topic);
        if (names.isEmpty()) {
            return topic;
        }
        Map<String, QueueEntry> queues = new HashMap<>();
        for (QueueEntry queue : topic.queues().values()) {
            String name = names.get(queue.name());
            QueueEntry restored = name == null
                    ? queue
                    : queue.withName(name).withSettings(queue.settings().keepingMessages());
            queues.put(restored.name(), restored);
        }
        return topic.withQueues(queues).withQueueConfig(topic.queueConfig().keepingMessages());
    }

    static String freeName(String name, Predicate<String> isTaken) {
        for (int number = 1; ; number++) {
            String suffix = number == 1 ? SUFFIX : SUFFIX + "-" + number;
            String stem = name;
            while (Utf8.encodedLength(stem) + suffix.length() > TopicName.MAX_QUEUE_BYTES) {
                stem = stem.substring(0, stem.offsetByCodePoints(stem.length(), -1));
            }
            if (!isTaken.test(stem + suffix)) {
                return stem + suffix;
            }
        }
    }
}
