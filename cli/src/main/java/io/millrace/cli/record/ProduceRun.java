package io.millrace.cli.record;

import com.google.common.collect.Lists;
import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ErrorReport;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.Terminal;
import io.millrace.cli.input.BadLineException;
import io.millrace.cli.input.InputFile;
import io.millrace.cli.input.InputOpener;
import io.millrace.cli.input.RecordReader;
import io.millrace.cli.input.TextCheck;
import io.millrace.cli.input.UnreadableInputException;
import io.millrace.cli.output.Figures;
import io.millrace.cli.output.Legible;
import io.millrace.cli.output.Progress;
import io.millrace.cli.record.ProduceCommand.OnError;
import io.millrace.cli.record.ProduceCommand.Sink;
import io.millrace.client.MillraceException;
import io.millrace.client.ProducerRecord;
import io.millrace.client.Schemas;
import io.millrace.error.Effect;
import io.millrace.error.ErrorCode;
import io.millrace.record.RecordHeader;
import io.millrace.record.ReservedHeaders;
import io.millrace.text.UndecodableTextException;
import java.io.EOFException;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.FileSystemException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Reads inputs, sends their records, and counts the results. One thread runs it; the producer's threads deliver
 * acknowledgements; any thread may call {@link #stop}. Each record that was read is acknowledged, empty, bad, not
 * stored, or of unknown outcome. The report names the line of the first record of each kind of failure.
 */
final class ProduceRun {
    private static final int SHOWN_BAD_LINES = 10;
    private static final int LINES_PER_UPDATE = 256;

    /** @param order the line's number among the lines of all inputs */
    private record Line(long order, String input, long number, int bytes) {
        String place() {
            return input + ":" + number;
        }
    }

    /** A record that was sent but not acknowledged. */
    private record Failure(long order, String place, MillraceException error) {}

    /** Counts the failures of one kind, and keeps the one that comes first in the input. Thread safe. */
    private static final class Failures {
        private final AtomicLong count = new AtomicLong();
        private final AtomicReference<@Nullable Failure> first = new AtomicReference<>();

        void add(Failure failure) {
            first.updateAndGet(known -> known == null || failure.order() < known.order() ? failure : known);
            count.incrementAndGet();
        }
    }

    private final Terminal terminal;
    private final Sink sink;
    private final Inputs inputs;
    private final @Nullable ValueEncoder encoder;
    private final OnError onError;
    private final boolean quiet;
    private final Progress progress;

    private final AtomicLong acknowledged = new AtomicLong();
    private final Failures notStored = new Failures();
    private final Failures uncertain = new Failures();
    private volatile boolean stopped;

    private long lines;
    private long sentBytes;
    private long empty;
    private long bad;
    private boolean hasOtherText;
    private boolean isEndOfInput;
    private @Nullable String stopReason;
    private byte @Nullable [] messageId;

    /** The source of the records. */
    interface Inputs {
        /** @param name a path, or - for the standard input */
        InputFile file(String name) throws IOException;

        InputOpener.Opened open(InputFile file) throws IOException;
    }

    /** @param encoder encodes the values, or is null if they are stored unchanged */
    ProduceRun(
            Terminal terminal,
            Sink sink,
            Inputs inputs,
            @Nullable ValueEncoder encoder,
            OnError onError,
            boolean quiet) {
        this.terminal = terminal;
        this.sink = sink;
        this.inputs = inputs;
        this.encoder = encoder;
        this.onError = onError;
        this.quiet = quiet;
        this.progress = new Progress(terminal.err(), terminal.errIsTerminal() && !quiet, terminal.nanos(), "records");
    }

    /** Stops reading. The run still waits for records that were sent. */
    void stop() {
        stopped = true;
    }

    ExitCode run(String topic, List<String> inputs) throws IOException {
        @Nullable IOException unreadable = null;
        @Nullable MillraceException refused = null;
        try {
            for (String input : inputs) {
                if (ended()) {
                    break;
                }
                read(input);
            }
        } catch (IOException e) {
            unreadable = e;
        } catch (MillraceException e) {
            refused = e;
        }
        sink.flush();
        progress.clear();
        return conclude(topic, unreadable, refused);
    }

    private boolean ended() {
        return stopped || hasFailed();
    }

    private boolean hasFailed() {
        return stopReason != null || notStored.first.get() != null || uncertain.first.get() != null;
    }

    private void read(String input) throws IOException {
        RecordReader reader = null;
        try (InputFile file = inputs.file(input)) {
            try {
                InputOpener.Opened opened = inputs.open(file);
                if (!opened.found().isEmpty() && !quiet) {
                    terminal.err().println(file.name() + ": " + Legible.text(opened.found()));
                }
                reader = opened.reader();
                readRecords(file, opened);
            } catch (CharacterCodingException e) {
                throw file.undecodable(reader == null ? 0 : reader.lineNumber());
            }
        } catch (UndecodableTextException e) {
            endInput(e.getMessage() + " " + TextCheck.ENCODING_HINT);
        } catch (UnreadableInputException e) {
            endInput(name(input) + (e.line() > 0 ? ":" + e.line() : "") + ": " + e.getMessage());
        } catch (FileSystemException e) {
            throw e;
        } catch (IOException e) {
            throw new IOException(
                    name(input) + " is corrupt" + (reader == null ? "" : " after line " + reader.lineNumber()) + ": "
                            + (e instanceof EOFException ? InputFile.TRUNCATED : e.getMessage()),
                    e);
        }
    }

    /** Stops the import because the rest of the input is unreadable, unless it has stopped for an earlier reason. */
    private void endInput(String reason) {
        if (stopReason == null) {
            isEndOfInput = true;
            stopReason = reason;
        }
    }

    private void readRecords(InputFile file, InputOpener.Opened opened) throws IOException {
        file.beforeEachRead(this::beforeRead);
        try {
            while (!ended() && opened.reader().next()) {
                record(file, opened);
            }
        } catch (CancellationException e) {
            // The encoder has found a bad line, which the summary reports.
        } finally {
            flushEncoder();
        }
    }

    private static String name(String input) {
        return input.equals("-") ? "(stdin)" : input;
    }

    private void record(InputFile file, InputOpener.Opened opened) {
        RecordReader reader = opened.reader();
        lines++;
        if (reader.length() == 0 && reader.problem() == null) {
            empty++;
            return;
        }
        Line line = new Line(lines, file.name(), reader.lineNumber(), reader.length());
        try {
            if (reader.problem() != null) {
                throw new BadLineException(reader.problem());
            }
            ProducerRecord record = opened.parser().parse(reader.buffer(), reader.start(), reader.length());
            if (encoder != null) {
                encoder.add(Objects.requireNonNull(record.value()), result -> sendEncoded(record, result, line));
            } else if (send(record, line) && opened.isUnchecked()) {
                warnOfOtherText(reader, file.name());
            }
        } catch (BadLineException e) {
            flushEncoder();
            badLine(line, String.valueOf(e.getMessage()));
        }
        if (lines % LINES_PER_UPDATE == 0) {
            double done = file.totalBytes() > 0 ? (double) file.bytesRead() / file.totalBytes() : -1;
            progress.update(acknowledged.get(), done);
        }
    }

    /** Warns of text that is not UTF-8, only once: text in an old encoding has many such lines. */
    private void warnOfOtherText(RecordReader reader, String name) {
        if (!hasOtherText && !TextCheck.isUtf8(reader.buffer(), reader.start(), reader.length())) {
            hasOtherText = true;
            progress.clear();
            terminal.err()
                    .println("millrace: " + name + ":" + reader.lineNumber()
                            + " is not valid UTF-8 and is stored unchanged; use --encoding to specify its encoding,"
                            + " such as windows-1252");
        }
    }

    private void flushEncoder() {
        if (encoder != null) {
            encoder.flush();
        }
    }

    /** Neither a record nor the report of a bad line may wait for the next line of a pipe. */
    private void beforeRead() {
        flushEncoder();
        if (stopReason != null) {
            throw new CancellationException();
        }
    }

    private void sendEncoded(ProducerRecord record, Schemas.Encoded result, Line line) {
        if (result.value() == null) {
            badLine(line, result.error());
        } else if (!hasFailed()) {
            send(
                    new ProducerRecord(
                            record.topic(),
                            record.partition(),
                            record.timestampMillis(),
                            record.key(),
                            result.value(),
                            record.headers()),
                    line);
        }
    }

    /** Returns false if the record is too large or repeats a message ID, which makes its line a bad one. */
    private boolean send(ProducerRecord record, Line line) {
        if (repeatsMessageId(record)) {
            badLine(line, "the record has the message ID of the previous one, so it would be discarded as a duplicate");
            return false;
        }
        try {
            sink.send(record, (metadata, error) -> {
                if (error == null) {
                    acknowledged.incrementAndGet();
                } else {
                    Failures kind = error.effect() == Effect.NOT_WRITTEN ? notStored : uncertain;
                    kind.add(new Failure(line.order(), line.place(), error));
                }
            });
            sentBytes += line.bytes();
            return true;
        } catch (MillraceException e) {
            if (e.code() != ErrorCode.BATCH_TOO_LARGE) {
                throw e;
            }
            badLine(line, String.valueOf(e.getMessage()));
            return false;
        }
    }

    /** The option --header gives all records the same ID, and a topic would store only the first of them. */
    private boolean repeatsMessageId(ProducerRecord record) {
        byte[] previous = messageId;
        messageId = ReservedHeaders.messageId(
                Lists.transform(record.headers(), header -> new RecordHeader(header.key(), header.value())));
        return previous != null && Arrays.equals(previous, messageId);
    }

    private void badLine(Line line, String reason) {
        if (stopReason != null) {
            return;
        }
        String message = line.place() + ": " + Legible.text(reason);
        bad++;
        if (onError == OnError.STOP) {
            stopReason = message;
        } else if (bad <= SHOWN_BAD_LINES) {
            progress.clear();
            terminal.err().println("millrace: skipped " + message);
        } else if (bad == SHOWN_BAD_LINES + 1) {
            progress.clear();
            terminal.err().println("millrace: further bad lines are not shown, but are counted in the summary");
        }
    }

    private ExitCode conclude(String topic, @Nullable IOException unreadable, @Nullable MillraceException refused) {
        Duration took = progress.elapsed();
        if (!quiet) {
            terminal.err().println(summary(topic, took));
        }
        checkAcknowledged(topic);
        if (refused != null) {
            throw refused;
        }
        if (unreadable != null) {
            ErrorReport report = ErrorReport.of(unreadable, null);
            throw new CliException(report.exitCode(), report.clause() + "; " + before(), unreadable);
        }
        if (stopReason != null) {
            say(stopReason);
            say(
                    isEndOfInput
                            ? "stopped there; " + before()
                            : "stopped at this line; " + before() + "; use --on-error skip to skip bad lines");
            return ExitCode.REFUSED;
        }
        return ExitCode.OK;
    }

    /** @throws CliException if a record has failed. An unknown outcome comes first: sending it again may duplicate it. */
    private void checkAcknowledged(String topic) {
        Failure unknown = uncertain.first.get();
        Failure refused = notStored.first.get();
        if (unknown != null) {
            ErrorReport report = ErrorReport.of(unknown.error(), null);
            String others = refused == null
                    ? ""
                    : ", and " + Figures.count(notStored.count.get(), "record") + " not stored, starting at "
                            + refused.place();
            throw new CliException(
                    report.exitCode(),
                    unknown.place() + " may have been stored: " + report.clause() + "; stopped sending; in total, "
                            + Figures.count(uncertain.count.get(), "record") + " may have been stored" + others
                            + ".\n  Resending these records can create duplicates. Check first with 'millrace consume "
                            + topic + "'.",
                    unknown.error());
        }
        if (refused != null) {
            ErrorReport report = ErrorReport.of(refused.error(), null);
            throw new CliException(
                    report.exitCode(),
                    refused.place() + " was not stored: " + report.clause() + "; stopped sending; in total, "
                            + Figures.count(notStored.count.get(), "record") + " not stored",
                    refused.error());
        }
    }

    private void say(String message) {
        terminal.err().println(terminal.errStyle().bad("millrace: ") + message);
    }

    private String before() {
        return Figures.count(acknowledged.get(), "record") + " before it " + (acknowledged.get() == 1 ? "is" : "are")
                + " stored";
    }

    private String summary(String topic, Duration took) {
        StringBuilder text = new StringBuilder();
        text.append(Figures.count(acknowledged.get(), "record"))
                .append(" stored in ")
                .append(topic);
        text.append(" (").append(Figures.bytes(sentBytes)).append(") in ").append(Figures.duration(took));
        text.append(", ").append(Figures.rate(acknowledged.get(), took));
        if (uncertain.count.get() > 0) {
            text.append("; ").append(Figures.count(uncertain.count.get())).append(" may have been stored");
        }
        if (notStored.count.get() > 0) {
            text.append("; ").append(Figures.count(notStored.count.get())).append(" not stored");
        }
        if (bad > 0 && onError == OnError.SKIP) {
            text.append("; ").append(Figures.count(bad, "bad line")).append(" skipped");
        }
        if (empty > 0) {
            text.append("; ").append(Figures.count(empty, "empty line")).append(" skipped");
        }
        if (stopped) {
            text.append("; interrupted after line ").append(Figures.count(lines));
        }
        return text.toString();
    }
}
