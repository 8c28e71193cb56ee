package io.millrace.cli.record;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.Interruption;
import io.millrace.cli.command.Quantities;
import io.millrace.cli.command.RangeOption;
import io.millrace.cli.command.ZoneOption;
import io.millrace.cli.output.RecordFormat;
import io.millrace.cli.output.TailFormat;
import io.millrace.client.MillraceClient;
import io.millrace.client.SearchBuilder;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "search",
        header = "Find records by key, text, header or JSON field.",
        description =
                "The broker scans the topic, and returns the records that match all conditions. If the search ends early, the command prints the --range option that resumes it. Exits with 4 if it reaches --max-bytes or --max-time.",
        footer = {
            "",
            "Examples:",
            "  millrace search orders --key customer-17",
            "  millrace search orders --text refund --ignore-case --since=-2h",
            "  millrace search orders --field items.0.sku=A-12 --header source=web --format json"
        })
public final class SearchCommand extends ClientCommand {
    enum Format {
        TEXT,
        JSON,
        VALUE
    }

    @Parameters(paramLabel = "TOPIC", description = "Topic to search.")
    private String topic = "";

    @Option(
            names = {"-k", "--key"},
            paramLabel = "KEY",
            description = "Exact key. Its partition is scanned first.")
    private @Nullable String key;

    @Option(
            names = "--key-partition-only",
            description =
                    "Scan only the key's partition. Misses records that their producer placed differently, or that were written before partitions were added.")
    private boolean isKeyPartitionOnly;

    @Option(
            names = "--text",
            paramLabel = "TEXT",
            description = "Literal text in the key, the value or a header value.")
    private String text = "";

    @Option(
            names = {"-i", "--ignore-case"},
            description = "Ignore the case of ASCII letters in --text.")
    private boolean ignoresCase;

    @Option(
            names = {"-H", "--header"},
            paramLabel = "KEY[=VALUE]",
            description = "Required header. May be repeated.")
    private List<String> headers = new ArrayList<>();

    @Option(
            names = "--field",
            paramLabel = "PATH[=VALUE]",
            description = "Required JSON field, such as customer.id=17 or /customer/id=17. May be repeated.")
    private List<String> fields = new ArrayList<>();

    @Option(
            names = "--since",
            paramLabel = "TIME",
            description = "Only records with a timestamp at or after this time.")
    private @Nullable String since;

    @Option(names = "--until", paramLabel = "TIME", description = "Only records with a timestamp before this time.")
    private @Nullable String until;

    @Mixin
    private ZoneOption zone = new ZoneOption();

    @Mixin
    private RangeOption range = new RangeOption();

    @Option(
            names = {"-n", "--max"},
            paramLabel = "N",
            description = "Maximum number of matches. Default: ${DEFAULT-VALUE}.")
    private long max = 100;

    @Option(
            names = "--max-bytes",
            paramLabel = "SIZE",
            converter = Quantities.Bytes.class,
            defaultValue = "4GiB",
            description = "Stop after scanning this much stored data. Default: ${DEFAULT-VALUE}.")
    private long maxBytes;

    @Option(
            names = "--max-time",
            paramLabel = "TIME",
            converter = Quantities.Seconds.class,
            defaultValue = "1m",
            description = "Stop after this time, at most 10m. Default: ${DEFAULT-VALUE}.")
    private Duration maxTime = Duration.ZERO;

    @Option(
            names = {"-f", "--format"},
            paramLabel = "FORMAT",
            defaultValue = "text",
            description = "Output format: ${COMPLETION-CANDIDATES}. Default: ${DEFAULT-VALUE}.")
    private Format format = Format.TEXT;

    private Optional<Instant> start = Optional.empty();
    private Optional<Instant> end = Optional.empty();

    @Override
    protected void check() {
        rejectIf(max < 1 || maxBytes < 1, "--max and --max-bytes must be 1 or more");
        rejectIf(
                maxTime.toMillis() < 1 || maxTime.compareTo(Duration.ofMinutes(10)) > 0,
                "--max-time must be between 1ms and 10m");
        rejectIf(isKeyPartitionOnly && key == null, "--key-partition-only requires --key");
        rejectIf(ignoresCase && text.isEmpty(), "--ignore-case requires --text");
        start = time("--since", since);
        end = time("--until", until);
    }

    private Optional<Instant> time(String option, @Nullable String value) {
        try {
            return Optional.ofNullable(value).map(zone::time);
        } catch (IllegalArgumentException e) {
            throw usage(option + " " + value + ": " + e.getMessage());
        }
    }

    @Override
    protected ExitCode run(MillraceClient client) throws Exception {
        SearchBuilder search = client.search(topic)
                .text(text, ignoresCase)
                .ranges(range.ranges())
                .limit(max)
                .maxBytes(maxBytes)
                .maxTime(maxTime);
        if (key != null) {
            search.key(key.getBytes(UTF_8));
        }
        if (isKeyPartitionOnly) {
            search.keyPartitionOnly();
        }
        for (String header : headers) {
            String[] parts = header.split("=", 2);
            search.header(parts[0], parts.length == 1 ? null : parts[1].getBytes(UTF_8));
        }
        for (String field : fields) {
            String[] parts = field.split("=", 2);
            search.field(parts[0], parts.length == 1 ? null : parts[1]);
        }
        start.ifPresent(search::since);
        end.ifPresent(search::until);
        return Interruption.during(
                () -> new SearchRun(terminal, format()).run(search), Thread.currentThread()::interrupt);
    }

    private RecordFormat format() {
        if (format == Format.TEXT) {
            int flags = Pattern.LITERAL | (ignoresCase ? Pattern.CASE_INSENSITIVE : 0);
            return new TailFormat(terminal.outStyle(), text.isEmpty() ? null : Pattern.compile(text, flags));
        }
        RecordFormat exact = format == Format.JSON ? RecordFormat.json() : RecordFormat.value();
        return terminal.outIsTerminal() ? RecordFormat.legible(exact) : exact;
    }
}
