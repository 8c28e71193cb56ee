package io.millrace.cli;

import io.millrace.cli.command.Terminal;
import io.millrace.output.StandardOutput;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/** A terminal in memory. */
public final class FakeTerminal {
    final ByteArrayOutputStream out = new ByteArrayOutputStream();
    final ByteArrayOutputStream err = new ByteArrayOutputStream();
    final AtomicLong nanos = new AtomicLong();

    public Terminal with(String input, Map<String, String> environment, boolean interactive) {
        return writingTo(new StandardOutput(out, () -> false), input, environment, interactive);
    }

    /** With a standard output that may fail. */
    public Terminal writingTo(StandardOutput standard) {
        return writingTo(standard, "", Map.of(), false);
    }

    private Terminal writingTo(
            StandardOutput standard, String input, Map<String, String> environment, boolean interactive) {
        return new Terminal(
                new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)),
                standard,
                new PrintStream(standard, true, StandardCharsets.UTF_8),
                new PrintStream(err, true, StandardCharsets.UTF_8),
                interactive,
                interactive,
                interactive,
                environment,
                nanos::get,
                null);
    }

    /** With a clock of its own. */
    public Terminal at(LongSupplier clock) {
        Terminal plain = plain();
        return new Terminal(
                plain.in(), plain.rawOut(), plain.out(), plain.err(), false, false, false, Map.of(), clock, null);
    }

    public Terminal plain() {
        return with("", Map.of(), false);
    }

    public String out() {
        return out.toString(StandardCharsets.UTF_8);
    }

    public String err() {
        return err.toString(StandardCharsets.UTF_8);
    }
}
