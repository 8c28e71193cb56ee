package io.millrace.cli.queue;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.output.Legible;
import io.millrace.cli.output.Table;
import io.millrace.client.BrowsedMessage;
import io.millrace.client.MillraceClient;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "browse",
        header = "List a queue's failed messages, with the reason for each failure.",
        description = "Lists the messages that are waiting for a retry or, with --dead, the dead and expired"
                + " messages. Does not change the queue. JSON and YAML output includes the content, and the decoded"
                + " properties and headers of AMQP messages.",
        footer = {
            "",
            "Examples:",
            "  millrace queue browse emails",
            "  millrace queue browse emails --dead --max 1000 -o json"
        })
final class QueueBrowseCommand extends ListingCommand {
    @Parameters(paramLabel = "QUEUE", description = "Queue name.")
    private String name = "";

    @Option(names = "--dead", description = "List dead and expired messages instead.")
    private boolean dead;

    @Option(
            names = {"-n", "--max"},
            paramLabel = "N",
            description = "Maximum number of messages. Default: ${DEFAULT-VALUE}.")
    private int max = 100;

    @Override
    protected void check() {
        rejectIf(max < 1, "--max must be 1 or more, not " + max);
    }

    @Override
    protected ExitCode run(MillraceClient client) {
        List<BrowsedMessage> messages =
                dead ? client.queues().dead(name, max) : client.queues().returned(name, max);
        if (isForScripts()) {
            printValue(messages);
            return ExitCode.OK;
        }
        Table table = new Table(">PARTITION", ">OFFSET", "STATE", ">ATTEMPTS", ">FAILURES", "KEY", "SINCE", "REASON");
        for (BrowsedMessage one : messages) {
            table.row(
                    one.message().partition(),
                    one.message().offset(),
                    one.state(),
                    one.message().attempt(),
                    one.message().failures(),
                    one.message().key() == null
                            ? "-"
                            : Legible.text(one.message().key()),
                    one.changedAt(),
                    one.message().lastReason().isEmpty()
                            ? one.ended()
                            : one.message().lastReason());
        }
        print(table);
        return ExitCode.OK;
    }
}
