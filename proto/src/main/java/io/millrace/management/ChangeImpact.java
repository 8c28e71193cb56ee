package io.millrace.management;

import java.util.List;

/**
 * What a change of a policy or of a queue's settings would do to the messages that wait now.
 *
 * @param queues the number of existing queues that would change
 * @param isExact false if the numbers are upper bounds, or if a queue could not be counted
 * @param warnings sentences about the removed messages, and about other effects that may be unexpected
 */
public record ChangeImpact(int queues, long dropped, long deadLettered, boolean isExact, List<String> warnings) {
    public static final ChangeImpact NONE = new ChangeImpact(0, 0, 0, true, List.of());

    /** Whether any message may be dropped or dead-lettered. */
    public boolean removesMessages() {
        return dropped > 0 || deadLettered > 0 || !isExact;
    }
}
