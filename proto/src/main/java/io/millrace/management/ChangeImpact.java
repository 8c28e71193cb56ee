package io.millrace.management;

import java.util.List;
import java.util.stream.Stream;

/**
 * What a change would do, and how it would affect the messages that wait now.
 *
 * @param queues the number of existing queues that would change
 * @param isExact false if the numbers are upper bounds, or if a queue could not be counted
 * @param warnings sentences about the removed messages, and about other effects that may be unexpected
 * @param effects sentences about the objects that would be created, replaced or deleted
 * @param repeatsMessages whether other queues or groups would receive messages that they have received before
 */
public record ChangeImpact(
        int queues,
        long dropped,
        long deadLettered,
        boolean isExact,
        List<String> warnings,
        List<String> effects,
        boolean repeatsMessages) {
    public static final ChangeImpact NONE = new ChangeImpact(0, 0, 0, true, List.of());

    /** Creates the impact of a change that only removes messages. */
    public ChangeImpact(int queues, long dropped, long deadLettered, boolean isExact, List<String> warnings) {
        this(queues, dropped, deadLettered, isExact, warnings, List.of(), false);
    }

    /** Returns the impact of both changes. */
    public ChangeImpact plus(ChangeImpact other) {
        return new ChangeImpact(
                queues + other.queues,
                dropped + other.dropped,
                deadLettered + other.deadLettered,
                isExact && other.isExact,
                Stream.concat(warnings.stream(), other.warnings.stream()).toList(),
                Stream.concat(effects.stream(), other.effects.stream()).toList(),
                repeatsMessages || other.repeatsMessages);
    }

    /** Whether any message may be dropped or dead-lettered. */
    public boolean removesMessages() {
        return dropped > 0 || deadLettered > 0 || !isExact;
    }
}
