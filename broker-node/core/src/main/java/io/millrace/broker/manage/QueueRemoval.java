package io.millrace.broker.manage;

import io.millrace.management.ChangeImpact;
import io.millrace.management.QueueStatistics;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * What the deletion of a queue does to its messages and consumers. Pure.
 *
 * @param now null: the queue could not be counted
 */
public record QueueRemoval(String queue, @Nullable QueueStatistics now) {
    public ChangeImpact impact() {
        if (now == null) {
            return new ChangeImpact(
                    1, 0, 0, false, List.of("Queue " + queue + " could not be counted, and may have messages."));
        }
        long messages = now.ready() + now.unacked() + now.dead();
        String warning = String.format(
                Locale.ROOT,
                "Queue %s has %,d ready, %,d unacked and %,d dead messages, and %s.",
                queue,
                now.ready(),
                now.unacked(),
                now.dead(),
                Phrases.count(now.consumers(), "consumer"));
        return new ChangeImpact(1, messages, 0, true, messages + now.consumers() == 0 ? List.of() : List.of(warning));
    }
}
