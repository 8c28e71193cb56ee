package io.millrace.cli.command;

import io.millrace.client.StartAt;
import io.millrace.text.TimeParser;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneId;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The time zone for times without an offset, and the start positions that contain such times. */
public final class ZoneOption {
    @Option(
            names = "--zone",
            paramLabel = "ZONE",
            converter = Converter.class,
            description = "Time zone for times without a UTC offset, such as Europe/Berlin. By default, such times"
                    + " are rejected. A date such as time:2001-01-08 is then a day of UTC, except in commands that"
                    + " delete, which reject it too.")
    private @Nullable ZoneId zone;

    private final InstantSource clock = InstantSource.system();

    /** Returns the zone; null if none was given. */
    @Nullable
    public ZoneId zone() {
        return zone;
    }

    /** @throws IllegalArgumentException with a sentence that names the expected form */
    public StartAt place(String text) {
        return StartPoint.parse(text, this::time);
    }

    /** Parses a time with or without the prefix {@code time:}, and fails as {@link #place} does. */
    public Instant time(String text) {
        return new TimeParser(zone).parse(text.replaceFirst("^time:", ""), clock.instant());
    }

    /** As {@link #place}, for operations that cannot be undone: neither the unit of a number nor the zone of a day is guessed. */
    public StartAt placeOfDeletion(String text) {
        return StartPoint.parse(text, time -> new TimeParser(zone).parseStrictly(time, clock.instant()));
    }

    static final class Converter implements ITypeConverter<ZoneId> {
        @Override
        public ZoneId convert(String text) {
            try {
                return ZoneId.of(text);
            } catch (DateTimeException e) {
                throw new TypeConversionException(
                        "'" + text + "' is not a valid time zone; examples: Europe/Berlin, UTC, +01:00");
            }
        }
    }
}
