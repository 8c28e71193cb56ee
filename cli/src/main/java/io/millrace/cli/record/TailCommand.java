package io.millrace.cli.record;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.Interruption;
import io.millrace.cli.command.ZoneOption;
import io.millrace.cli.output.Figures;
import io.millrace.cli.output.Legible;
import io.millrace.cli.source.DecodedSource;
import io.millrace.cli.source.WatchedSource;
import io.millrace.client.AddedPartitions;
import io.millrace.client.Consumer;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.Header;
import io.millrace.client.MillraceClient;
import io.millrace.client.StartAt;
import io.millrace.client.TopicPartition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "tail",
        header = "Follow new records in one or more topics.",
        description = "Prints the time, partition, offset, key, value and headers of each new record until"
                + " Ctrl-C is pressed.",
        footer = {
            "",
            "The text format is meant for reading. For scripts, use --format json.",
            "",
            "Examples:",
            "  millrace tail orders payments",
            "  millrace tail orders --grep 'ada|bob' --header source=web",
            "  millrace tail orders --from time:2026-01-31T08:00Z --max 100"
        })
public final class TailCommand extends ClientCommand {
    @Parameters(paramLabel = "TOPIC", arity = "1..*", description = "Topics to follow.")
    private List<String> topics = new ArrayList<>();

    @Option(
            names = "--from",
            paramLabel = "POSITION",
            description = "Start position: end, start, or time:T for the first record at or after T. Default:"
                    + " ${DEFAULT-VALUE}.")
    private String from = "end";

    @Mixin
    private ZoneOption zone = new ZoneOption();

    @Option(
            names = "--grep",
            paramLabel = "REGEX",
            description = "Show only records whose key or value matches this regular expression, and highlight the"
                    + " match.")
    private @Nullable String grep;

    @Option(
            names = {"-H", "--header"},
            paramLabel = "KEY[=VALUE]",
            description = "Show only records with this header. If repeated, all headers must match.")
    private List<String> headers = new ArrayList<>();

    @Option(
            names = {"-n", "--max"},
            paramLabel = "N",
            description = "Stop after this number of records.")
    private @Nullable Long max;

    @Mixin
    private DisplayOptions display = new DisplayOptions();

    private StartAt start = StartAt.end();
    private @Nullable Pattern pattern;

    @Override
    protected void check() {
        try {
            start = zone.place(from);
            pattern = grep == null ? null : Pattern.compile(grep);
        } catch (PatternSyntaxException e) {
            throw usage("--grep: " + e.getDescription() + " in " + e.getPattern());
        } catch (IllegalArgumentException e) {
            throw usage("--from " + from + ": " + e.getMessage());
        }
        if (start instanceof StartAt.Offset) {
            throw usage("--from offset:N applies to a single partition; use 'millrace consume' instead");
        }
        rejectIf(max != null && max < 1, "--max must be 1 or more, not " + max);
    }

    @Override
    protected boolean printsExport() {
        return display.isExport();
    }

    @Override
    protected ExitCode run(MillraceClient client) throws Exception {
        Set<TopicPartition> partitions = new LinkedHashSet<>();
        for (String topic : topics) {
            client.admin()
                    .describeTopic(topic)
                    .partitions()
                    .forEach(each -> partitions.add(new TopicPartition(topic, each.partition())));
        }
        AddedPartitions added = new AddedPartitions(client, topics);
        try (Consumer consumer = client.newConsumer()) {
            consumer.assign(partitions);
            client.admin()
                    .offsets(partitions, start)
                    .forEach((partition, place) -> consumer.seek(partition, place.offset()));
            ConsumeRun run = new ConsumeRun(
                    terminal,
                    new DecodedSource(
                            WatchedSource.of(timeout -> poll(consumer, added, timeout), consumer, terminal),
                            display.decoding(client, terminal),
                            this::isWanted),
                    display.format(terminal, pattern),
                    max == null ? Long.MAX_VALUE : max);
            if (terminal.errIsTerminal()) {
                printError(terminal.errStyle()
                        .faint("following " + Figures.count(partitions.size(), "partition")
                                + "; press Ctrl-C to stop"));
            }
            var _ = Interruption.during(() -> run.runAndTell(String.join(", ", topics), null), () -> {
                run.stop();
                consumer.wakeup();
            });
            return ExitCode.OK;
        }
    }

    /** Also reads the partitions that are added to the topics, from their start. */
    private static List<ConsumerRecord> poll(Consumer consumer, AddedPartitions added, Duration timeout) {
        List<TopicPartition> partitions = new ArrayList<>(added.beside(consumer.assignment()));
        if (!partitions.isEmpty()) {
            partitions.addAll(consumer.assignment());
            consumer.assign(partitions);
        }
        return consumer.poll(timeout);
    }

    private boolean isWanted(ConsumerRecord record) {
        Pattern sought = pattern;
        return (sought == null
                        || sought.matcher(Legible.text(record.key())).find()
                        || sought.matcher(Legible.text(record.value())).find())
                && headers.stream()
                        .allMatch(wanted -> record.headers().stream().anyMatch(each -> isSame(each, wanted)));
    }

    private static boolean isSame(Header header, String wanted) {
        Condition condition = Condition.parse(wanted);
        String value = Legible.text(header.value());
        return wanted.equals(header.key())
                || wanted.equals(header.key() + "=" + value)
                || condition.equals(new Condition(header.key(), value));
    }
}
