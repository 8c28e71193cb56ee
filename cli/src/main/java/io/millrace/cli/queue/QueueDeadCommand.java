package io.millrace.cli.queue;

import io.millrace.cli.command.Confirmation;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.output.Figures;
import io.millrace.client.MillraceClient;
import io.millrace.client.QueueInspector;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "dead",
        header = "Count a queue's dead messages by reason, or discard them.",
        description =
                "Applies to the dead and expired messages that the queue keeps. To retry them, use 'millrace queue redrive'. For a dead-letter queue, use 'millrace queue return'.",
        footer = {
            "",
            "Examples:",
            "  millrace queue dead emails",
            "  millrace queue dead emails --discard --exact-reason 'mailbox full'",
            "  millrace queue dead emails --discard --range 0:17,3:42"
        })
final class QueueDeadCommand extends DeadMessageCommand {
    @Option(names = "--discard", description = "Remove the selected messages from the queue.")
    private boolean discards;

    @Option(
            names = {"-y", "--yes"},
            description = "Confirm --discard without a prompt. Required if there is no terminal.")
    private boolean yes;

    @Override
    protected void check() {
        dryRun |= !discards;
        if (!dryRun && !yes) {
            Confirmation.requireTerminal(terminal, "discard the messages");
        }
    }

    @Override
    protected ExitCode run(MillraceClient client) throws IOException {
        QueueInspector queue = client.queues().inspect(name);
        QueueInspector.Action action = discards ? QueueInspector.Action.DISCARD : QueueInspector.Action.REDRIVE;
        QueueInspector.Outcome planned = queue.plan(action, selection(null));
        if (!dryRun && !yes && !isConfirmed(planned.messages())) {
            printError("Nothing was deleted.");
            return ExitCode.FAILURE;
        }
        return report(resolve(queue, action, selection(null), planned), discards ? effect("discarded") : "");
    }

    private boolean isConfirmed(long messages) throws IOException {
        return Confirmation.isTyped(
                terminal,
                "Type the queue name to permanently discard " + Figures.count(messages, "dead message"),
                name);
    }
}
