package io.millrace.cli.queue;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.command.Words;
import io.millrace.cli.output.Figures;
import io.millrace.cli.output.Table;
import io.millrace.client.MillraceClient;
import io.millrace.management.QueueStatistics;
import io.millrace.management.QueueStatus;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "stats",
        header = "Show the message counts, consumers and rates of queues.",
        description = "Exits with 4 if the leader of a queue does not respond.",
        footer = {
            "",
            "Examples:",
            "  millrace queue stats",
            "  millrace queue stats jobs -o json | jq '.[0].statistics.ready'"
        })
final class QueueStatsCommand extends ListingCommand {
    @Parameters(paramLabel = "QUEUE", arity = "0..1", description = "Queue name. Default: all queues.")
    private @Nullable String name;

    @Override
    protected ExitCode run(MillraceClient client) {
        List<QueueStatus> queues = name == null
                ? client.amqpQueues().list()
                : List.of(client.amqpQueues().describe(name));
        if (isForScripts()) {
            printValue(queues);
        } else {
            print(table(queues));
        }
        long missing =
                queues.stream().filter(queue -> queue.statistics() == null).count();
        if (missing > 0) {
            throw new CliException(
                    ExitCode.UNAVAILABLE,
                    "no leader responded for " + Figures.count(missing, "queue") + "; see 'millrace cluster status'");
        }
        return ExitCode.OK;
    }

    private static Table table(List<QueueStatus> queues) {
        Table table = new Table(
                "QUEUE",
                ">LEADER",
                ">READY",
                ">UNACKED",
                ">CONSUMERS",
                ">IN/S",
                ">OUT/S",
                ">ACKS/S",
                ">DEAD",
                ">OLDEST",
                "ARGUMENTS");
        for (QueueStatus status : queues) {
            String arguments = Words.json(status.queue().arguments());
            QueueStatistics now = status.statistics();
            if (now == null) {
                table.row(status.queue().name(), "-", "-", "-", "-", "-", "-", "-", "-", "-", arguments);
            } else {
                table.row(
                        status.queue().name(),
                        now.leader(),
                        Figures.count(now.ready()),
                        Figures.count(now.unacked()),
                        now.consumers(),
                        rate(now.published()),
                        rate(now.delivered()),
                        rate(now.acked()),
                        Figures.count(now.dead()),
                        now.oldestMillis() == 0 ? "-" : Figures.duration(Duration.ofMillis(now.oldestMillis())),
                        arguments);
            }
        }
        return table;
    }

    private static String rate(QueueStatistics.Rate rate) {
        return String.format(Locale.ROOT, "%,.1f", rate.perSecond());
    }
}
