package io.millrace.cli.queue;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.command.RangeOption;
import io.millrace.cli.output.Figures;
import io.millrace.cli.output.Legible;
import io.millrace.cli.output.RecordJson;
import io.millrace.cli.output.Table;
import io.millrace.client.BrowsedMessage;
import io.millrace.client.MessagePage;
import io.millrace.client.MillraceClient;
import io.millrace.client.OffsetRange;
import io.millrace.client.QueueConsumers;
import io.millrace.client.QueueInspector.View;
import io.millrace.client.QueueMessage;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "browse",
        header = "List a queue's messages without consuming them.",
        description =
                "By default, lists the messages that are waiting for a retry. JSON and YAML output includes the content, and the decoded properties and headers of AMQP messages.",
        footer = {
            "",
            "Examples:",
            "  millrace queue browse emails --ready",
            "  millrace queue browse emails --dead --max 1000 -o json"
        })
final class QueueBrowseCommand extends ListingCommand {
    private static final int PREVIEW_LENGTH = 40;

    @Parameters(paramLabel = "QUEUE", description = "Queue name.")
    private String name = "";

    @Option(names = "--dead", description = "List dead and expired messages instead.")
    private boolean dead;

    @Option(names = "--ready", description = "List the messages that wait for a consumer.")
    private boolean ready;

    @Option(names = "--unacked", description = "List the messages that consumers hold.")
    private boolean unacked;

    @Option(names = "--delayed", description = "List the messages that are not due yet.")
    private boolean delayed;

    @Option(
            names = "--from",
            paramLabel = "PARTITION:OFFSET",
            converter = RangeOption.Converter.class,
            description = "Start at this message, and continue with the following partitions.")
    private @Nullable OffsetRange from;

    @Option(
            names = {"-n", "--max"},
            paramLabel = "N",
            description = "Maximum number of messages. Default: ${DEFAULT-VALUE}.")
    private int max = 100;

    @Override
    protected void check() {
        rejectIf(max < 1, "--max must be 1 or more, not " + max);
        long views =
                Stream.of(dead, ready, unacked, delayed).filter(isSet -> isSet).count();
        rejectIf(views > 1 || (views == 0 && from != null), "specify one of --ready, --unacked, --delayed and --dead");
    }

    @Override
    protected ExitCode run(MillraceClient client) {
        if (ready || unacked || delayed) {
            printPending(page(client, ready ? View.READY : unacked ? View.UNACKED : View.DELAYED));
        } else if (from != null) {
            printFailed(page(client, View.DEAD).stream()
                    .map(MessagePage.Entry::browsed)
                    .toList());
        } else if (dead) {
            printFailed(client.queues().dead(name, max));
        } else {
            printFailed(client.queues().returned(name, max));
            explainDefault(client);
        }
        return ExitCode.OK;
    }

    private void explainDefault(MillraceClient client) {
        if (!isForScripts() || terminal.errIsTerminal()) {
            terminal.out().flush();
            printError(
                    "Only messages that wait for a retry are listed. For others, use --ready, --unacked, --delayed or --dead.");
            MessageCounts.of(client, name).ifPresent(counts -> printError("queue " + name + ": " + counts));
        }
    }

    private List<MessagePage.Entry> page(MillraceClient client, View view) {
        MessagePage.Position start =
                from == null ? MessagePage.Position.START : new MessagePage.Position(from.partition(), from.from());
        MessagePage page = client.queues().inspect(name).browse(view, start, max);
        MessagePage.Position next = page.next();
        if (next != null) {
            printError("For the next page, use --from " + next.partition() + ":" + next.offset());
        }
        return page.messages();
    }

    private void printPending(List<MessagePage.Entry> messages) {
        if (isForScripts()) {
            printValue(messages.stream().map(QueueBrowseCommand::fields).toList());
            return;
        }
        Table table = new Table(">PARTITION", ">OFFSET", ">ATTEMPTS", "KEY", "PUBLISHED", "VALUE", "DETAIL");
        for (MessagePage.Entry one : messages) {
            QueueMessage message = one.browsed().message();
            table.row(
                    message.partition(),
                    message.offset(),
                    message.attempt(),
                    preview(message.key()),
                    Instant.ofEpochMilli(message.timestampMillis()),
                    preview(message.value()),
                    detail(one));
        }
        print(table);
    }

    /** Extends the object that is printed for a failed message. */
    private static Map<String, @Nullable Object> fields(MessagePage.Entry entry) {
        Map<String, @Nullable Object> fields = RecordJson.fields(entry.browsed());
        fields.putAll(RecordJson.fields(entry));
        fields.remove("browsed");
        return fields;
    }

    private static String preview(byte @Nullable [] bytes) {
        String text = bytes == null ? "-" : Legible.text(bytes);
        return text.codePointCount(0, text.length()) <= PREVIEW_LENGTH
                ? text
                : text.substring(0, text.offsetByCodePoints(0, PREVIEW_LENGTH)) + "...";
    }

    private String detail(MessagePage.Entry entry) {
        if (unacked) {
            QueueConsumers.Client holder = entry.holder();
            return "held for " + Figures.duration(Duration.ofMillis(entry.unackedMillis()))
                    + (holder == null ? "" : " by connection " + holder.connectionId());
        }
        if (delayed) {
            return "due at " + entry.browsed().dueAt();
        }
        return entry.deaths().stream()
                .findFirst()
                .map(death -> "from " + death.queue() + ": " + death.reason())
                .orElse(entry.browsed().message().lastReason());
    }

    private static String reason(BrowsedMessage one) {
        if (!one.message().lastReason().isEmpty()) {
            return one.message().lastReason();
        }
        return one.ended().equals("end_unspecified") ? "-" : one.ended();
    }

    private void printFailed(List<BrowsedMessage> messages) {
        if (isForScripts()) {
            printValue(messages);
            return;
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
                    reason(one));
        }
        print(table);
    }
}
