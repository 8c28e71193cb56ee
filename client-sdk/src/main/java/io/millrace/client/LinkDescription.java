package io.millrace.client;

import java.util.List;
import java.util.Optional;

/**
 * The state of a link.
 *
 * @param problem why the whole link does not copy, such as a refused login; empty: there is no such problem
 * @param topics sorted by name
 */
public record LinkDescription(Link link, String problem, List<MirrorTopic> topics) {
    /** Returns the topic that has this name in this cluster. */
    public Optional<MirrorTopic> topic(String name) {
        return topics.stream().filter(topic -> topic.name().equals(name)).findFirst();
    }
}
