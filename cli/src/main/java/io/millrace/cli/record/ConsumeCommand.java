package io.millrace.cli.record;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.Interruption;
import io.millrace.cli.command.Words;
import io.millrace.cli.command.ZoneOption;
import io.millrace.cli.output.RecordFormat;
import io.millrace.cli.source.ConsumerSource;
import io.millrace.cli.source.DecodedSource;
import io.millrace.cli.source.Decoding;
import io.millrace.cli.source.GrowingSource;
import io.millrace.cli.source.RecordSource;
import io.millrace.cli.source.WatchedSource;
import io.millrace.client.ClaimedPosition;
import io.millrace.client.Consumer;
import io.millrace.client.ConsumerConfig;
import io.millrace.client.FoundOffset;
import io.millrace.client.MillraceClient;
import io.millrace.client.StartAt;
import io.millrace.client.TopicPartition;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "consume",
        header = "Read records from a topic and print them.",
        description =
                "Prints one record per line. Without --follow, stops after the last record that existed when the command started.",
        footer = {
            "",
            "Records are printed in offset order within a partition. Partitions are interleaved.",
            "With --group, reading starts at the group's committed offsets, and printed records are committed.",
            "With --format json, JSON objects and arrays are embedded unchanged, and other text becomes a string. Binary values are Base64-encoded in the field valueBase64.",
            "The field amqp has the decoded properties and headers of an AMQP message, including x-death.",
            "Control characters are escaped on a terminal. Output to a file or pipe is not modified.",
            "",
            "Examples:",
            "  millrace consume flights --max 10",
            "  millrace consume flights --from time:2001-01-08T00:00Z --format json | jq .value.delay",
            "  millrace consume flights --partition 3 --from offset:1000 --max 1",
            "  millrace consume orders --group billing --follow",
            "  millrace consume payments --decode --format json",
            "  millrace consume --queue task_queue"
        })
public final class ConsumeCommand extends ClientCommand {
    enum Format {
        VALUE,
        JSON,
        KEY_VALUE;

        @Override
        public String toString() {
            return Words.of(this);
        }
    }

    @Parameters(paramLabel = "TOPIC", arity = "0..1", description = "Topic to read.")
    private String topic = "";

    @Option(
            names = "--queue",
            paramLabel = "NAME",
            description = "Read this queue's topic instead of TOPIC, including acknowledged messages. The queue's"
                    + " workers are not affected.")
    private @Nullable String queue;

    @Option(
            names = "--from",
            paramLabel = "POSITION",
            description = "Start position: start, end, offset:N (with --partition), or time:T for the first record"
                    + " at or after T, such as time:2001-01-08T00:00Z, time:-1h or time:yesterday. With"
                    + " --group, applies only if the group has no committed offset. Default: ${DEFAULT-VALUE}.")
    private String from = "start";

    @Mixin
    private ZoneOption zone = new ZoneOption();

    @Option(
            names = {"-p", "--partition"},
            paramLabel = "N",
            split = ",",
            description = "Comma-separated list of partitions. Default: all partitions.")
    private List<Integer> partitions = new ArrayList<>();

    @Option(
            names = {"-g", "--group"},
            paramLabel = "NAME",
            description = "Consume as this group: take over its partitions, resume from its committed offsets, and"
                    + " commit.")
    private @Nullable String group;

    @Option(
            names = {"-n", "--max"},
            paramLabel = "N",
            description = "Stop after this number of records.")
    private @Nullable Long max;

    @Option(
            names = {"-f", "--format"},
            paramLabel = "FORMAT",
            defaultValue = "value",
            description = "Output format: ${COMPLETION-CANDIDATES}. Default: ${DEFAULT-VALUE}.")
    private Format format = Format.VALUE;

    @Option(
            names = "--key-separator",
            paramLabel = "TEXT",
            description = "Separator between key and value for --format key-value. Default: a tab.")
    private String keySeparator = "\t";

    @Option(
            names = "--decode",
            description =
                    "Print keys and values that have a schema as JSON. Those that cannot be decoded are printed unchanged, with a warning.")
    private boolean decodes;

    @Option(names = "--follow", description = "Keep waiting for new records until Ctrl-C is pressed.")
    private boolean follow;

    @Option(names = "--uncommitted", description = "Also print the records of open and aborted transactions.")
    private boolean uncommitted;

    @Option(
            names = {"-q", "--quiet"},
            description = "Do not print the summary. Errors are still printed.")
    private boolean quiet;

    private StartAt start = StartAt.start();

    @Override
    protected void check() {
        rejectIf(
                topic.isEmpty() == (queue == null),
                queue == null ? "Missing required parameter: 'TOPIC'" : "specify either TOPIC or --queue, not both");
        try {
            start = zone.place(from);
        } catch (IllegalArgumentException e) {
            throw usage("--from " + from + ": " + e.getMessage());
        }
        for (int partition : partitions) {
            rejectIf(partition < 0, "--partition must be 0 or more, not " + partition);
        }
        rejectIf(max != null && max < 0, "--max must be 0 or more, not " + max);
        if (start instanceof StartAt.Offset && partitions.size() != 1) {
            throw usage("--from offset:N requires exactly one --partition, because offsets are specific to a"
                    + " partition");
        }
        rejectIf(group != null && group.isEmpty(), "--group must not be empty");
    }

    private RecordFormat recordFormat() {
        return switch (format) {
            case VALUE -> RecordFormat.value();
            case JSON -> RecordFormat.json();
            case KEY_VALUE ->
                RecordFormat.keyAndValue(keySeparator.replace("\\t", "\t").getBytes(StandardCharsets.UTF_8));
        };
    }

    @Override
    protected ExitCode run(MillraceClient client) throws Exception {
        if (queue != null) {
            topic = client.queues().describe(queue).queue().topic();
        }
        List<TopicPartition> chosen = chosen(client);
        ConsumerConfig config = client.config().consumer().toBuilder()
                .troubleTimeout(follow ? Duration.ZERO : client.config().requestTimeout())
                .build();
        if (uncommitted) {
            config = config.toBuilder()
                    .isolation(ConsumerConfig.Isolation.READ_UNCOMMITTED)
                    .build();
        }
        try (Consumer consumer = client.newConsumer(config)) {
            Map<TopicPartition, Long> positions = begin(client, consumer, chosen);
            Map<TopicPartition, Long> ends = follow ? Map.of() : ends(client, chosen);
            refuseOffsetBeyond(ends);
            ConsumerSource polled = new ConsumerSource(consumer, group != null);
            RecordSource source = follow ? WatchedSource.of(polled, terminal) : polled;
            if (follow && partitions.isEmpty()) {
                source = new GrowingSource(source, consumer, client.admin(), List.of(topic), group, terminal);
            }
            ConsumeRun run = new ConsumeRun(
                    terminal,
                    decodes
                            ? new DecodedSource(
                                    source, new Decoding(client, terminal, Decoding.Mode.FOR_SCRIPTS), any -> true)
                            : source,
                    terminal.outIsTerminal() ? RecordFormat.legible(recordFormat()) : recordFormat(),
                    new ConsumeRun.Limits(max == null ? Long.MAX_VALUE : max, follow, ends),
                    positions);
            var unused = Interruption.during(() -> quiet ? run.run() : run.runAndTell(topic, group), () -> {
                run.stop();
                consumer.wakeup();
            });
            return ExitCode.OK;
        }
    }

    /**
     * Refuses an offset beyond the end, as the broker does for --follow. Without that option no record would be read,
     * and no error reported.
     */
    private void refuseOffsetBeyond(Map<TopicPartition, Long> ends) {
        if (group == null && start instanceof StartAt.Offset place) {
            ends.forEach((partition, end) -> {
                if (place.offset() > end) {
                    throw new CliException(
                            ExitCode.REFUSED,
                            "OFFSET_OUT_OF_RANGE topic/" + partition + ": offset " + place.offset()
                                    + " is beyond the end offset " + end);
                }
            });
        }
    }

    private Map<TopicPartition, Long> ends(MillraceClient client, List<TopicPartition> chosen) {
        Map<TopicPartition, Long> ends = new TreeMap<>();
        client.admin()
                .offsets(chosen, StartAt.end())
                .forEach((partition, end) -> ends.put(partition, uncommitted ? end.logEnd() : end.offset()));
        return ends;
    }

    private List<TopicPartition> chosen(MillraceClient client) {
        List<TopicPartition> all = List.copyOf(GrowingSource.partitionsOf(client.admin(), List.of(topic)));
        if (partitions.isEmpty()) {
            return all;
        }
        List<TopicPartition> chosen = new ArrayList<>();
        for (int partition : partitions) {
            TopicPartition wanted = new TopicPartition(topic, partition);
            if (!all.contains(wanted)) {
                throw new CliException(
                        ExitCode.NOT_FOUND,
                        "topic " + topic + " has no partition " + partition + "; its partitions are 0 to "
                                + (all.size() - 1));
            }
            if (!chosen.contains(wanted)) {
                chosen.add(wanted);
            }
        }
        return chosen;
    }

    /** Assigns the partitions and seeks to the start position. Returns the first offset to read of each partition. */
    private Map<TopicPartition, Long> begin(MillraceClient client, Consumer consumer, List<TopicPartition> chosen) {
        Map<TopicPartition, Long> positions = new TreeMap<>();
        if (group != null) {
            consumer.claim(group, chosen, start).forEach((partition, claimed) -> {
                warnOfLoss(partition, claimed);
                positions.put(partition, claimed.position());
            });
            return positions;
        }
        consumer.assign(chosen);
        if (start instanceof StartAt.Offset place) {
            consumer.seek(chosen.get(0), place.offset());
            positions.put(chosen.get(0), place.offset());
            return positions;
        }
        Map<TopicPartition, FoundOffset> found = client.admin().offsets(chosen, start);
        found.forEach((partition, place) -> {
            consumer.seek(partition, place.offset());
            positions.put(partition, place.offset());
        });
        return positions;
    }

    private void warnOfLoss(TopicPartition partition, ClaimedPosition claimed) {
        if (claimed.lostRecords() > 0) {
            printError("millrace: retention deleted offsets " + claimed.lostFrom() + " to " + (claimed.lostTo() - 1)
                    + " of " + partition + " before group " + group + " read them");
        }
    }
}
