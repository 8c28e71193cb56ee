package io.millrace.cli.queue;

import io.millrace.cli.command.Quantities;
import io.millrace.client.Queues;
import io.millrace.text.Durations;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "postpone",
        header = "Reschedule or cancel a delayed message.",
        description = "A delayed message can be changed until it is delivered to a worker. Use 'millrace queue"
                + " browse' to find its partition and offset.",
        footer = {
            "",
            "Examples:",
            "  millrace queue postpone emails 3 1234 --to 2h",
            "  millrace queue postpone emails 3 1234 --cancel"
        })
final class QueuePostponeCommand extends QueueChange {
    @Parameters(index = "1", paramLabel = "PARTITION", description = "Partition of the message.")
    private int partition;

    @Parameters(index = "2", paramLabel = "OFFSET", description = "Offset of the message.")
    private long offset;

    @Option(
            names = "--to",
            paramLabel = "TIME",
            converter = Quantities.Span.class,
            description = "New delay, measured from now, such as 90s, 15m, 1h30m or 3d.")
    private @Nullable Duration to;

    @Option(names = "--cancel", description = "Cancel the delivery. The record remains in the topic.")
    private boolean isCancelled;

    @Override
    protected void check() {
        rejectIf((to == null) != isCancelled, "specify either --to TIME or --cancel");
    }

    @Override
    protected String change(Queues queues) {
        String message = ": the message at " + offset + " of partition " + partition;
        Duration delay = to;
        if (delay == null) {
            queues.cancel(name, partition, offset);
            return message + " will not be delivered";
        }
        queues.postpone(name, partition, offset, delay);
        return message + " will be delivered in " + Durations.format(delay);
    }
}
