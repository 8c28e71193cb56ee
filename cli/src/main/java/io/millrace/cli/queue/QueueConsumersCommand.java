package io.millrace.cli.queue;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.command.Words;
import io.millrace.cli.output.Figures;
import io.millrace.cli.output.Table;
import io.millrace.client.MillraceClient;
import io.millrace.client.QueueConsumers;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "consumers",
        header = "List a queue's consumers and their unacked messages.",
        description =
                "Includes all protocols. The consumer with the oldest unacked message is first. To disconnect it, use 'millrace client close'.",
        footer = {"", "Examples:", "  millrace queue consumers emails"})
final class QueueConsumersCommand extends ListingCommand {
    @Parameters(paramLabel = "QUEUE", description = "Queue name.")
    private String name = "";

    @Override
    protected ExitCode run(MillraceClient client) {
        QueueConsumers all = client.queues().inspect(name).consumers();
        if (isForScripts()) {
            printValue(all);
        } else {
            Table table = new Table("CONNECTION", "PROTOCOL", "TAG", "CONSUMING", ">PREFETCH", ">UNACKED", ">OLDEST");
            for (QueueConsumers.Entry one : all.consumers()) {
                table.row(
                        one.client().connectionId(),
                        one.client().protocol(),
                        one.client().tag(),
                        one.standby() ? "standby" : Words.of(one.consuming()),
                        one.client().prefetch() == 0 ? "-" : one.client().prefetch(),
                        Figures.count(one.unacked()),
                        one.unacked() == 0 ? "-" : Figures.duration(Duration.ofMillis(one.oldestUnackedMillis())));
            }
            print(table);
        }
        if (all.unclaimed() > 0) {
            printError("No client has reclaimed " + Figures.count(all.unclaimed(), "unacked message")
                    + " since a leader change.");
        }
        if (all.truncated()) {
            printError("The queue has more consumers than are shown.");
        }
        all.problems().forEach(this::printError);
        return all.problems().isEmpty() ? ExitCode.OK : ExitCode.UNAVAILABLE;
    }
}
