package io.millrace.cli.resume;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ErrorReport;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.Terminal;
import io.millrace.cli.output.Figures;
import io.millrace.client.Bookmark;
import io.millrace.client.Consumer;
import io.millrace.client.ConsumerConfig;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.FoundOffset;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.Replay;
import io.millrace.client.StartAt;
import io.millrace.client.TopicDescription;
import io.millrace.client.TopicPartition;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/** Looks up the records of an import's topic in the cluster. For one thread. */
public final class TopicTarget implements Target {
    /** The broker may still be writing the last requests of the stopped import, so the topic is read for this long. */
    private static final Duration SETTLING = Duration.ofSeconds(1);

    private static final Duration POLL = Duration.ofMillis(200);

    private final MillraceClient client;
    private final TopicDescription topic;
    private final Terminal terminal;

    /** The partitions that had skipped offsets at the last lookup. Only these need further lookups. */
    private final Set<Integer> withGaps = new HashSet<>();

    public TopicTarget(MillraceClient client, TopicDescription topic, Terminal terminal) {
        this.client = client;
        this.topic = topic;
        this.terminal = terminal;
    }

    @Override
    public Map<Integer, Span> bounds() {
        Map<Integer, Span> bounds = new TreeMap<>();
        ends().forEach((partition, found) -> {
            bounds.put(partition.partition(), new Span(found.logStart(), found.logEnd()));
            if (found.skipped() > 0) {
                withGaps.add(partition.partition());
            }
        });
        return bounds;
    }

    @Override
    public boolean isSkipped(int partition, long offset) {
        return withGaps.contains(partition) && skippedBefore(partition, offset + 1) > skippedBefore(partition, offset);
    }

    private long skippedBefore(int number, long offset) {
        TopicPartition partition = new TopicPartition(topic.name(), number);
        Map<TopicPartition, FoundOffset> found = client.admin().offsets(List.of(partition), StartAt.offset(offset));
        return Objects.requireNonNull(found.get(partition)).skipped();
    }

    private Map<TopicPartition, FoundOffset> ends() {
        List<TopicPartition> all = topic.partitions().stream()
                .map(each -> new TopicPartition(topic.name(), each.partition()))
                .toList();
        return client.admin().offsets(all, StartAt.end());
    }

    @Override
    public Unconfirmed readFrom(Map<Integer, Long> offsets) {
        long expected = 0;
        for (Map.Entry<TopicPartition, FoundOffset> each : ends().entrySet()) {
            long from = offsets.getOrDefault(each.getKey().partition(), 0L);
            if (from < each.getValue().logStart() || from > each.getValue().logEnd()) {
                throw unknown(ExitCode.REFUSED, "records of " + each.getKey() + " have expired or were removed since");
            }
            expected += each.getValue().logEnd() - from;
        }
        checkCount(expected);
        try {
            return read(offsets, expected);
        } catch (MillraceException e) {
            if (e.isRetryable()) {
                throw e;
            }
            ErrorReport report = ErrorReport.of(e, null);
            throw unknown(report.exitCode(), report.clause());
        }
    }

    private Unconfirmed read(Map<Integer, Long> offsets, long expected) {
        Map<String, String> settings = topic.effectiveConfig();
        Unconfirmed.Builder found = new Unconfirmed.Builder("CreateTime".equals(settings.get("timestamp.type")));
        long records = 0;
        ConsumerConfig config = client.config().consumer().toBuilder()
                .isolation(ConsumerConfig.Isolation.READ_UNCOMMITTED)
                .troubleTimeout(client.config().requestTimeout())
                .build();
        try (Consumer consumer = client.newConsumer(config)) {
            consumer.replay(Replay.of(topic.name()).from(Bookmark.of(offsets)).follow());
            long begin = terminal.nanos().getAsLong();
            boolean wasCaughtUp = false;
            while (!wasCaughtUp || terminal.nanos().getAsLong() - begin < SETTLING.toNanos()) {
                List<ConsumerRecord> polled = consumer.poll(POLL);
                records += polled.size();
                checkCount(records);
                found.add(polled);
                wasCaughtUp |= consumer.progress().isCaughtUp();
            }
        }
        if (records < expected
                && settings.getOrDefault("cleanup.policy", "compact").contains("compact")) {
            // A record that compaction has removed would be sent again, and would replace its key's later value.
            terminal.err()
                    .println("millrace: warning: compaction may have removed records of the stopped import, so its last"
                            + " records are sent again, in their order");
            return Unconfirmed.none();
        }
        return found.build();
    }

    private static void checkCount(long records) {
        if (records > Unconfirmed.MAX_RECORDS) {
            throw unknown(
                    ExitCode.REFUSED,
                    "the topic has received more than " + Figures.count(Unconfirmed.MAX_RECORDS, "record") + " since");
        }
    }

    private static CliException unknown(ExitCode code, String why) {
        return new CliException(
                code,
                "cannot find out which of its last records the stopped import has stored: " + why
                        + ".\n  Use --resend to send those again, which can create duplicates, or --restart to import all"
                        + " records again.");
    }
}
