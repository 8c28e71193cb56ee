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
        if (!dryRun && !yes && !isConfirmed(client)) {
            printError("Nothing was deleted.");
            return ExitCode.FAILURE;
        }
        return discards
                ? resolve(client, QueueInspector.Action.DISCARD, null, effect("discarded"))
                : resolve(client, QueueInspector.Action.REDRIVE, null, "");
    }

    private boolean isConfirmed(MillraceClient client) throws IOException {
        long messages = client.queues()
                .inspect(name)
                .plan(QueueInspector.Action.DISCARD, selection(null))
                .messages();
        return Confirmation.isTyped(
                terminal,
                "Type the queue name to permanently discard " + Figures.count(messages, "dead message"),
                name);
    }
}
