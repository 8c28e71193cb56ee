package io.millrace.cli.queue;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.output.Table;
import io.millrace.client.MillraceClient;
import io.millrace.client.QueueSummary;
import java.util.List;
import picocli.CommandLine.Command;

@Command(
        name = "list",
        header = "List work queues.",
        footer = {"", "Examples:", "  millrace queue list", "  millrace queue list -o json | jq -r '.[].name'"})
final class QueueListCommand extends ListingCommand {
    @Override
    protected ExitCode run(MillraceClient client) {
        List<QueueSummary> queues = client.queues().list();
        if (isForScripts()) {
            printValue(queues);
        } else if (queues.isEmpty()) {
            printError("No queues found. Create one with 'millrace queue create NAME --topic TOPIC'.");
        } else {
            Table table = new Table("QUEUE", "TOPIC", "STATE", ">LEASE", ">MAX FAILURES");
            for (QueueSummary queue : queues) {
                table.row(
                        queue.name(),
                        queue.topic(),
                        state(queue),
                        queue.settings().lease().toSeconds() + " s",
                        queue.settings().maxFailures());
            }
            print(table);
        }
        return ExitCode.OK;
    }

    static String state(QueueSummary queue) {
        return queue.inTransition() ? "in transition" : queue.settings().paused() ? "paused" : "live";
    }
}
