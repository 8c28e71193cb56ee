package io.millrace.cli.record;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.Interruption;
import io.millrace.cli.command.Quantities;
import io.millrace.cli.command.ZoneOption;
import io.millrace.cli.input.InputFile;
import io.millrace.cli.input.InputFormat;
import io.millrace.cli.input.InputOpener;
import io.millrace.cli.input.LinesParser;
import io.millrace.cli.input.NdjsonParser;
import io.millrace.cli.input.RecordParser;
import io.millrace.cli.input.RecordTemplate;
import io.millrace.client.Header;
import io.millrace.client.MillraceClient;
import io.millrace.client.Producer;
import io.millrace.client.ProducerConfig;
import io.millrace.client.ProducerRecord;
import io.millrace.client.SendCallback;
import io.millrace.record.Compression;
import io.millrace.record.ReservedHeaders;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "produce",
        header = "Append records from files or pipes.",
        description =
                "Appends the records of files, or of the standard input: JSON, CSV or lines of text. Files packed with"
                        + " gzip or zstd are unpacked. A record counts once it is on the disks of a majority.",
        footer = {
            "",
            "Formats:",
            "  auto    what the file looks like: JSON, or CSV where its name ends with .csv or .tsv",
            "  ndjson  a JSON value a line",
            "  json    JSON values over several lines, or one array whose elements are the records",
            "  csv     with a header: each row becomes a JSON object of texts; with commas, semicolons or tabs",
            "  tsv     the same, with tabs",
            "  lines   each line of text",
            "",
            "Text is UTF-8, or has a byte order mark, or --encoding names its encoding.",
            "Empty lines are left out (the summary counts them); a carriage return before the line's end is dropped.",
            "A bad line stops the run, unless --on-error skip; either way it is named with its file and number.",
            "Records that get no answer in time may have been stored. They are counted apart from those that were not.",
            "",
            "Examples:",
            "  millrace produce flights flights.ndjson.gz --key /origin --timestamp /date",
            "  millrace produce orders orders.csv --key /customer --timestamp /created",
            "  tail -F app.log | millrace produce logs --format lines",
            "  printf 'a:1\\nb:2\\n' | millrace produce letters --format lines --key-separator :",
            "  millrace produce orders orders.ndjson --key /customer/id --header source=batch"
        })
public final class ProduceCommand extends ClientCommand {
    private static final int DEFAULT_LINE_BYTES = 4_000_000;

    enum OnError {
        STOP,
        SKIP
    }

    @Parameters(index = "0", paramLabel = "TOPIC", description = "Where the records go.")
    private String topic = "";

    @Parameters(
            index = "1..*",
            paramLabel = "FILE",
            description = "Files to read, in this order; - is the standard input. Default: the standard input.")
    private List<String> files = new ArrayList<>();

    @Option(
            names = {"-f", "--format"},
            paramLabel = "FORMAT",
            defaultValue = "auto",
            description = "${COMPLETION-CANDIDATES}; see below. Default: ${DEFAULT-VALUE}.")
    private InputFormat format = InputFormat.AUTO;

    @Option(
            names = "--encoding",
            paramLabel = "NAME",
            description = "Encoding of text without a byte order mark, such as windows-1252. Default: UTF-8, or UTF-16"
                    + " where the text looks like it.")
    private @Nullable Charset encoding;

    @Option(
            names = {"-k", "--key"},
            paramLabel = "POINTER",
            description = "JSON pointer to the key, such as /origin or /user/id.")
    private @Nullable String keyPointer;

    @Option(
            names = {"-t", "--timestamp"},
            paramLabel = "POINTER",
            description = "JSON pointer to the record's time: ISO 8601 (2001-01-01T00:01Z), or a number since 1970."
                    + " Default: the time of the send.")
    private @Nullable String timePointer;

    @Mixin
    private ZoneOption zone = new ZoneOption();

    @Option(
            names = "--key-separator",
            paramLabel = "TEXT",
            description = "With --format lines: what stands between key and value, such as : or \\t.")
    private @Nullable String keySeparator;

    @Option(
            names = "--partition",
            paramLabel = "N",
            description = "All records go to this partition. Default: by their key.")
    private @Nullable Integer partition;

    @Option(
            names = {"-H", "--header"},
            paramLabel = "KEY=VALUE",
            description = "A header for every record; may be repeated.")
    private List<String> headers = new ArrayList<>();

    @Option(
            names = {"-z", "--compression"},
            paramLabel = "CODEC",
            defaultValue = "none",
            description = "${COMPLETION-CANDIDATES}. Default: ${DEFAULT-VALUE}.")
    private Compression compression = Compression.NONE;

    @Option(
            names = "--on-error",
            paramLabel = "WHAT",
            defaultValue = "stop",
            description = "What to do at a bad line: ${COMPLETION-CANDIDATES}. Default: ${DEFAULT-VALUE}.")
    private OnError onError = OnError.STOP;

    @Option(
            names = "--max-line-bytes",
            paramLabel = "SIZE",
            converter = Quantities.Bytes.class,
            defaultValue = "" + DEFAULT_LINE_BYTES,
            description =
                    "A longer record is a bad line. Above the default the topic needs a larger max.batch.bytes too."
                            + " Default: ${DEFAULT-VALUE}.")
    private long maxLineBytes = DEFAULT_LINE_BYTES;

    @Option(
            names = {"-q", "--quiet"},
            description = "No progress and no summary; errors alone.")
    private boolean quiet;

    @Override
    protected void check() {
        if (format == InputFormat.LINES && (keyPointer != null || timePointer != null)) {
            throw usage("--key and --timestamp are JSON pointers: they are for JSON and CSV"
                    + (keyPointer != null ? "; for lines there is --key-separator" : ""));
        }
        if (format != InputFormat.LINES && keySeparator != null) {
            throw usage("--key-separator needs --format lines; for JSON and CSV there is --key POINTER");
        }
        if (partition != null && partition < 0) {
            throw usage("--partition must be 0 or more, not " + partition);
        }
        if (maxLineBytes < 1 || maxLineBytes > 64_000_000) {
            throw usage("--max-line-bytes must be between 1 and 64000000, not " + maxLineBytes);
        }
        var unused = opener();
        for (String file : files) {
            if (!file.equals("-") && !Files.exists(Path.of(file))) {
                throw new CliException(ExitCode.NOT_FOUND, "there is no file " + file);
            }
        }
    }

    private InputOpener opener() {
        RecordTemplate template = new RecordTemplate(topic, partition, headers());
        String separator = keySeparator == null ? null : keySeparator.replace("\\t", "\t");
        try {
            RecordParser parser = format == InputFormat.LINES
                    ? new LinesParser(template, separator)
                    : new NdjsonParser(template, keyPointer, timePointer, zone.zone());
            return new InputOpener(format, template, parser, separator, Math.toIntExact(maxLineBytes));
        } catch (IllegalArgumentException e) {
            throw usage(String.valueOf(e.getMessage()));
        }
    }

    /** Returns the files and pipes of this command line. */
    private ProduceRun.Inputs inputs() {
        InputOpener opener = opener();
        return new ProduceRun.Inputs() {
            @Override
            public InputFile file(String name) throws IOException {
                return name.equals("-")
                        ? InputFile.of("(stdin)", terminal.in(), encoding)
                        : InputFile.open(Path.of(name), encoding);
            }

            @Override
            public InputOpener.Opened open(InputFile file) throws IOException {
                return opener.open(file);
            }
        };
    }

    private List<Header> headers() {
        List<Header> parsed = new ArrayList<>();
        for (String header : headers) {
            int at = header.indexOf('=');
            if (at < 1) {
                throw usage("--header must be KEY=VALUE, not \"" + header + "\"");
            }
            Header one = Header.of(header.substring(0, at), header.substring(at + 1));
            String problem = ReservedHeaders.problem(one.key(), one.value());
            if (problem != null) {
                throw usage("--header " + header + ": " + problem);
            }
            parsed.add(one);
        }
        return List.copyOf(parsed);
    }

    @Override
    protected ExitCode run(MillraceClient client) throws Exception {
        ProducerConfig.Builder config = ProducerConfig.builder()
                .compression(compression)
                .maxBlock(connection.timeout())
                .deliveryTimeout(connection.timeout());
        if (maxLineBytes > DEFAULT_LINE_BYTES) {
            // Leave room for the key and the headers too. The broker checks the maximum size of the topic.
            config.maxBatchBytes((int) Math.min(64 << 20, maxLineBytes * 2));
        }
        List<String> inputs = files.isEmpty() ? List.of("-") : files;
        if (inputs.contains("-") && terminal.inIsTerminal() && !quiet) {
            terminal.err().println("Reading lines from the terminal; Ctrl-D ends them.");
        }
        try (Producer producer = client.newProducer(config.build())) {
            ProduceRun run = new ProduceRun(terminal, new ProducerSink(producer), inputs(), onError, quiet);
            return Interruption.during(() -> run.run(topic, inputs), run::stop);
        }
    }

    /** The destination of the records. */
    interface Sink {
        void send(ProducerRecord record, SendCallback callback);

        /** Waits until all sent records are acknowledged or have failed. */
        void flush();
    }

    private record ProducerSink(Producer producer) implements Sink {
        @Override
        public void send(ProducerRecord record, SendCallback callback) {
            producer.send(record, callback);
        }

        @Override
        public void flush() {
            producer.flush();
        }
    }
}
