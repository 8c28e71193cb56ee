package io.millrace.text;

import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Parses points in time since 1970, in the forms that records contain:
 * <ul>
 *   <li>dates with a time and an offset: {@code 2001-01-08T00:00Z}, {@code 2001-01-08 01:00:00.250+01:00}
 *   <li>the same without an offset, and days, if a zone is given
 *   <li>numbers since 1970 in seconds, milliseconds, microseconds or nanoseconds: their magnitude determines the unit,
 *       unless they are ambiguous
 * </ul>
 *
 * <p>All methods throw {@link IllegalArgumentException} with a message that quotes the text and names the error.
 *
 * @param zone of texts without an offset; null: they are refused
 */
public record TimeParser(@Nullable ZoneId zone) {

    /** Parses a time in data, which means the same whenever it is read. */
    public Instant parse(String text) {
        String time = text.strip();
        return EpochNumber.matches(time) ? EpochNumber.parse(time).instant() : IsoTime.parse(time, zone);
    }

    /** As {@link #parse(String)}, for data whose numbers have this unit. */
    public Instant parse(String text, EpochUnit unit) {
        String time = text.strip();
        return EpochNumber.matches(time) ? EpochNumber.parse(time, unit).instant() : IsoTime.parse(time, zone);
    }

    /**
     * Parses a time that a user types. It may also be {@code now}, {@code today} or {@code yesterday} (the start of
     * that day), or a time in the past, such as {@code -1h30m}. Without a zone, days are those of UTC.
     */
    public Instant parse(String text, Instant now) {
        String time = text.strip();
        ZoneId dayZone = zone == null ? ZoneOffset.UTC : zone;
        LocalDate today = now.atZone(dayZone).toLocalDate();
        return switch (time.toLowerCase(Locale.ROOT)) {
            case "now" -> now;
            case "today" -> today.atStartOfDay(dayZone).toInstant();
            case "yesterday" -> today.minusDays(1).atStartOfDay(dayZone).toInstant();
            default -> {
                if (time.startsWith("-")) {
                    yield before(now, time);
                }
                if (isDuration(time)) {
                    throw new IllegalArgumentException(Quote.of(time)
                            + " is not a valid time: for a time in the past, begin with a minus sign, as in -2h");
                }
                yield IsoTime.isDay(time) ? IsoTime.parse(time, dayZone) : parse(time);
            }
        };
    }

    /**
     * As {@link #parse(String, Instant)}, for operations that cannot be undone. A number counts milliseconds, and is
     * refused if its magnitude implies another unit. A day is refused without a zone.
     */
    public Instant parseStrictly(String text, Instant now) {
        String time = text.strip();
        if (zone == null && (IsoTime.isDay(time) || time.matches("(?i)today|yesterday"))) {
            throw new IllegalArgumentException(
                    Quote.of(time)
                            + " begins at another time in each time zone: specify one, as in --zone UTC or --zone Europe/Berlin");
        }
        return EpochNumber.matches(time) && !time.startsWith("-")
                ? EpochNumber.parseMillis(time).instant()
                : parse(text, now);
    }

    private static boolean isDuration(String text) {
        try {
            var _ = Durations.parse(text);
            return true;
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    private static Instant before(Instant now, String text) {
        long millis = Durations.parse(text.substring(1)).toMillis();
        if (millis > now.toEpochMilli()) {
            throw new IllegalArgumentException(Quote.of(text) + " is before 1970, the earliest supported timestamp");
        }
        return now.minusMillis(millis);
    }
}
