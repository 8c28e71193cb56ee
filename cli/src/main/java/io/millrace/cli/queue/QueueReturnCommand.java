package io.millrace.cli.queue;

import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import io.millrace.client.QueueInspector;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "return",
        header = "Move the messages of a dead-letter queue back to their source.",
        description =
                "Each ready message goes to the queue that dead-lettered it last, and is removed after that queue has stored it. Messages that cannot be returned stay, and the command exits with 1.",
        footer = {
            "",
            "Examples:",
            "  millrace queue return orders.dead --dry-run",
            "  millrace queue return orders.dead --source orders --exact-reason rejected"
        })
final class QueueReturnCommand extends DeadMessageCommand {
    @Option(names = "--source", paramLabel = "QUEUE", description = "Only messages that this queue dead-lettered.")
    private @Nullable String source;

    @Override
    protected ExitCode run(MillraceClient client) {
        return resolve(client, QueueInspector.Action.RETURN, source, effect("returned"));
    }
}
