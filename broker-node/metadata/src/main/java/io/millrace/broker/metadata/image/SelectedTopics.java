package io.millrace.broker.metadata.image;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * The topics that fulfil a condition. After the first call only topics that differ from the last one are checked, so
 * that the cost does not depend on the number of topics. Used by one thread.
 */
public final class SelectedTopics {
    private final Predicate<Topic> condition;
    private final Map<UUID, Topic> selected = new HashMap<>();
    private TopicSet seen = TopicSet.EMPTY;

    public SelectedTopics(Predicate<Topic> condition) {
        this.condition = condition;
    }

    /** Returns the topics of a set that fulfil the condition, in no order. */
    public Collection<Topic> in(TopicSet now) {
        for (UUID id : now.differingFrom(seen)) {
            Topic topic = now.get(id);
            if (topic != null && condition.test(topic)) {
                selected.put(id, topic);
            } else {
                selected.remove(id);
            }
        }
        seen = now;
        return List.copyOf(selected.values());
    }
}
