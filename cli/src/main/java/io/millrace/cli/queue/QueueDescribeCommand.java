package io.millrace.cli.queue;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.output.Figures;
import io.millrace.cli.output.Legible;
import io.millrace.cli.output.RecordJson;
import io.millrace.cli.output.Table;
import io.millrace.client.MillraceClient;
import io.millrace.client.QueueDescription;
import io.millrace.management.EffectivePolicy;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "describe",
        header = "Show a queue's message counts, in total and by partition.",
        description = "For an AMQP queue, also shows the limits in force and the argument or policy that sets each.",
        footer = {
            "",
            "Columns:",
            "  PENDING   ready, delayed and unacked messages together",
            "  RETURNED  pending messages that were requeued",
            "  DEAD      dead and expired messages that the queue keeps",
            "  EXPIRED   messages that have exceeded their TTL so far",
            "  SURPLUS   messages that have exceeded the queue's length or size limit so far",
            "  DONE      messages that have been acknowledged so far",
            "",
            "Examples:",
            "  millrace queue describe emails",
            "  millrace queue describe emails -o json"
        })
final class QueueDescribeCommand extends ListingCommand {
    @Parameters(paramLabel = "QUEUE", description = "Queue name.")
    private String name = "";

    @Override
    protected ExitCode run(MillraceClient client) {
        QueueDescription queue = client.queues().describe(name);
        EffectivePolicy effective = client.policies().ofQueue(name);
        if (isForScripts()) {
            Map<String, @Nullable Object> fields = RecordJson.fields(queue);
            fields.put("effectivePolicy", effective);
            printValue(fields);
            return ExitCode.OK;
        }
        print("queue  " + queue.queue().name());
        print("topic  " + queue.queue().topic());
        print("state  " + QueueListCommand.state(queue.queue()));
        print("");
        Table table =
                new Table(">PARTITION", ">PENDING", ">RETURNED", ">DEAD", ">EXPIRED", ">SURPLUS", ">DONE", "NOTE");
        long pending = 0;
        long dead = 0;
        for (QueueDescription.Partition one : queue.partitions()) {
            pending += one.pending();
            dead += one.dead();
            table.row(
                    one.partition(),
                    Figures.count(one.pending()),
                    Figures.count(one.returned()),
                    Figures.count(one.dead()),
                    Figures.count(one.expired()),
                    Figures.count(one.surplus()),
                    Figures.count(one.acked()),
                    one.problem().isEmpty() ? one.waitReason() : one.problem());
        }
        print(table);
        if (!effective.values().isEmpty()) {
            print("");
            Table rules = new Table("RULE", "VALUE", "SOURCE");
            effective
                    .values()
                    .forEach(one -> rules.row(one.key(), text(one.value()), effective.describe(one.source())));
            print(rules);
        }
        if (!queue.parked().isEmpty()) {
            print("");
            Table parked = new Table("PARKED KEY", "SINCE", "REASON");
            queue.parked().forEach(one -> parked.row(Legible.text(one.key()), one.since(), one.reason()));
            print(parked);
        }
        print("");
        print("pending " + Figures.count(pending, "message") + ", dead " + Figures.count(dead, "message"));
        MessageCounts.of(client, name).ifPresent(this::print);
        if (terminal.outIsTerminal()) {
            printError(
                    terminal.errStyle()
                            .faint(
                                    "PENDING: ready, delayed or unacked. RETURNED: requeued. SURPLUS: over the limit. DONE: acked."));
        }
        return ExitCode.OK;
    }

    private static String text(Object value) {
        if (value instanceof Long number && number < 0) {
            return "unlimited";
        }
        return value.equals("") ? "''" : value.toString();
    }
}
