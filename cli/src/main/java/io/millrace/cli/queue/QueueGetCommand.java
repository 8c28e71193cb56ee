package io.millrace.cli.queue;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.command.Words;
import io.millrace.cli.output.Figures;
import io.millrace.cli.output.Legible;
import io.millrace.cli.output.Table;
import io.millrace.client.MillraceClient;
import io.millrace.management.ExchangeMessage;
import io.millrace.management.MessageRequest;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "get",
        header = "Show the next messages of a queue, with their AMQP properties.",
        description = "By default the messages return to the queue, and count as redelivered. To read without any"
                + " effect on the queue, use 'millrace consume --queue'.",
        footer = {
            "",
            "Examples:",
            "  millrace queue get audit --max 10",
            "  millrace queue get audit --settle ack -o json"
        })
final class QueueGetCommand extends ListingCommand {
    @Parameters(paramLabel = "QUEUE", description = "Queue name.")
    private String name = "";

    @Option(
            names = {"-n", "--max"},
            paramLabel = "N",
            description = "Maximum number of messages. Default: ${DEFAULT-VALUE}.")
    private int max = 1;

    @Option(
            names = "--settle",
            paramLabel = "ACTION",
            description = "What happens to the messages: requeue, ack (remove them) or reject (dead-letter or drop"
                    + " them). Default: requeue.")
    private MessageRequest.Settlement settlement = MessageRequest.Settlement.REQUEUE;

    @Option(names = "--truncate", paramLabel = "BYTES", description = "Show at most this many bytes of each body.")
    private int maxBodyBytes = Integer.MAX_VALUE;

    @Override
    protected void check() {
        rejectIf(
                max < 1 || max > MessageRequest.MAX_COUNT,
                "--max must be from 1 to " + MessageRequest.MAX_COUNT + ", not " + max);
        rejectIf(maxBodyBytes < 0, "--truncate must be 0 or more, not " + maxBodyBytes);
    }

    @Override
    protected ExitCode run(MillraceClient client) {
        List<MessageRequest.Result> results =
                client.amqpQueues().get(new MessageRequest(name, max, settlement, maxBodyBytes));
        if (isForScripts()) {
            printValue(results);
            return ExitCode.OK;
        }
        Table table = new Table("EXCHANGE", "KEY", "REDELIVERED", ">BYTES", "PROPERTIES", "BODY");
        for (MessageRequest.Result result : results) {
            ExchangeMessage message = result.message();
            table.row(
                    Words.exchange(message.exchange()),
                    message.routingKey(),
                    Words.of(result.isRedelivered()),
                    Figures.count(result.bodyBytes()),
                    Words.json(message.properties()),
                    Legible.text(message.body()));
        }
        print(table);
        return ExitCode.OK;
    }
}
