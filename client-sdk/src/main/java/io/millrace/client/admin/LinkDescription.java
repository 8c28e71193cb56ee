package io.millrace.client.admin;

import java.util.List;
import java.util.Optional;

/**
 * The state of a link.
 *
 * @param problem why the whole link does not copy, such as a refused login; empty: there is no such problem
 * @param topics sorted by name
 * @param warnings what may be unintended but blocks no promotion, such as a pattern that matches nothing
 * @param aclCommands of {@link Mirrors#plan}: the commands that recreate the source's ACLs, quoted for a POSIX shell
 */
public record LinkDescription(
        Link link, String problem, List<MirrorTopic> topics, List<String> warnings, List<String> aclCommands) {
    /** Returns the topic that has this name in this cluster. */
    public Optional<MirrorTopic> topic(String name) {
        return topics.stream().filter(topic -> topic.name().equals(name)).findFirst();
    }
}
