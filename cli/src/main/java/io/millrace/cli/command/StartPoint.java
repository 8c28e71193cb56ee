package io.millrace.cli.command;

import io.millrace.client.StartAt;
import java.time.Instant;
import java.util.function.Function;

/** Parses a start position in a partition: {@code start}, {@code end}, {@code offset:N}, {@code time:T}. */
final class StartPoint {
    private StartPoint() {}

    /**
     * @param times parses the text after {@code time:}
     * @throws IllegalArgumentException with a sentence that names the expected form
     */
    static StartAt parse(String text, Function<String, Instant> times) {
        if (text.equals("start")) {
            return StartAt.start();
        }
        if (text.equals("end")) {
            return StartAt.end();
        }
        if (text.startsWith("offset:")) {
            try {
                return StartAt.offset(Long.parseLong(text.substring("offset:".length())));
            } catch (NumberFormatException e) {
                throw new IllegalArgumentException("the offset must be a non-negative integer, as in offset:1000", e);
            }
        }
        if (text.startsWith("time:")) {
            return StartAt.time(times.apply(text.substring("time:".length())));
        }
        throw new IllegalArgumentException("expected start, end, offset:N or time:T");
    }
}
