package io.millrace.cli.queue;

import io.millrace.cli.command.RangeOption;
import io.millrace.client.QueueInspector;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Options that select dead messages by their exact reason or their offsets. */
final class DeadMessageOptions {
    @Option(names = "--exact-reason", paramLabel = "TEXT", description = "Only dead messages with exactly this reason.")
    private @Nullable String reason;

    @Mixin
    private RangeOption range = new RangeOption();

    boolean isSet() {
        return reason != null || !range.ranges().isEmpty();
    }

    QueueInspector.Selection selection(@Nullable String source) {
        return new QueueInspector.Selection(range.ranges(), reason, source);
    }

    /** Applies an action to the selected messages, and returns their number. */
    long resolve(QueueInspector queue, QueueInspector.Action action, boolean dryRun) {
        QueueInspector.Selection which = selection(null);
        return (dryRun ? queue.plan(action, which) : queue.resolve(action, which)).messages();
    }
}
