package io.millrace.cli.queue;

import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import io.millrace.client.QueueInspector;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "dead",
        header = "Count a queue's dead messages by reason, or resolve a selection.",
        description =
                "Applies to the dead and expired messages that the queue keeps. For a dead-letter queue, use 'millrace queue return'.",
        footer = {
            "",
            "Examples:",
            "  millrace queue dead emails",
            "  millrace queue dead emails --redrive --reason 'mailbox full'",
            "  millrace queue dead emails --discard --range 0:17,3:42"
        })
final class QueueDeadCommand extends DeadMessageCommand {
    @Option(names = "--redrive", description = "Deliver the selected messages again.")
    private boolean redrives;

    @Option(names = "--discard", description = "Remove the selected messages from the queue.")
    private boolean discards;

    @Override
    protected void check() {
        rejectIf(redrives && discards, "specify --redrive or --discard, not both");
        dryRun |= !redrives && !discards;
    }

    @Override
    protected ExitCode run(MillraceClient client) {
        return discards
                ? resolve(client, QueueInspector.Action.DISCARD, null, effect("discarded"))
                : resolve(client, QueueInspector.Action.REDRIVE, null, redrives ? effect("redriven") : "");
    }
}
