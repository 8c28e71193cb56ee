package io.millrace.cli.record;

import io.millrace.cli.command.Terminal;
import io.millrace.cli.output.Figures;
import io.millrace.cli.output.RecordFormat;
import io.millrace.cli.source.RecordSource;
import io.millrace.client.ConsumerRecord;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Prints records until a maximum count, the end of their source, or an interrupt. For one thread; any thread may call
 * {@link #stop}.
 */
final class ConsumeRun {
    private static final Duration POLL = Duration.ofMillis(500);
    private static final int OUTPUT_BUFFER_BYTES = 64 << 10;

    /** The reason for the end of the output. */
    enum Outcome {
        DONE,
        INTERRUPTED,
        /** The output accepts no more data: its reader has closed it, as {@code | head} does, or the disk is full. */
        OUTPUT_ENDED
    }

    private final Terminal terminal;
    private final RecordSource source;
    private final RecordFormat format;
    private final long max;
    private final OutputStream out;
    private final long startNanos;
    private long records;
    private volatile boolean stopped;

    ConsumeRun(Terminal terminal, RecordSource source, RecordFormat format, long max) {
        this.terminal = terminal;
        this.source = source;
        this.format = format;
        this.max = max;
        this.out = new BufferedOutputStream(terminal.rawOut(), OUTPUT_BUFFER_BYTES);
        this.startNanos = terminal.nanos().getAsLong();
    }

    void stop() {
        stopped = true;
    }

    Outcome run() {
        try {
            while ((!stopped || source.hasPending()) && records < max && !source.isAtEnd()) {
                for (ConsumerRecord record : source.poll(POLL)) {
                    if (records < max) {
                        format.write(record, out);
                        records++;
                    }
                }
                out.flush();
            }
        } catch (IOException e) {
            // Records printed since the last commit may not have reached the reader: do not commit them. Main reports
            // the cause.
            return Outcome.OUTPUT_ENDED;
        }
        source.finish();
        return stopped ? Outcome.INTERRUPTED : Outcome.DONE;
    }

    /** Runs, and prints a summary. The summary is part of the work that an interrupt waits for. */
    Outcome runAndTell(String topic, @Nullable String group) {
        Outcome outcome = run();
        if (outcome == Outcome.INTERRUPTED && terminal.errIsTerminal()) {
            terminal.err().println(); // the terminal has shown ^C
        }
        if (outcome != Outcome.OUTPUT_ENDED) {
            terminal.err().println(summary(topic, group));
        }
        return outcome;
    }

    String summary(String topic, @Nullable String group) {
        Duration took = Duration.ofNanos(terminal.nanos().getAsLong() - startNanos);
        return Figures.count(records, "record") + " of " + topic + " in " + Figures.duration(took) + ", "
                + Figures.rate(records, took) + (group == null ? "" : "; committed for group " + group);
    }
}
