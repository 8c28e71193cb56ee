package io.millrace.text;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses dates and times of ISO 8601, and the variants that databases and languages print. These have a space for the
 * T, a space before the offset, {@code +00}, or {@code UTC}.
 */
public final class IsoTime {
    private static final String OFFSET = "(?: ?(Z|z|UTC|GMT|[+-]\\d\\d(?::?\\d\\d(?::?\\d\\d)?)?)(?:\\[[\\w/+-]+])?)?";
    private static final Pattern EXTENDED = Pattern.compile(
            "(\\d{4})-(\\d\\d)-(\\d\\d)(?:[Tt ](\\d\\d):(\\d\\d)(?::(\\d\\d)(?:[.,](\\d{1,24}))?)?" + OFFSET + ")?");
    private static final Pattern BASIC =
            Pattern.compile("(\\d{4})(\\d\\d)(\\d\\d)[Tt](\\d\\d)(\\d\\d)(?:(\\d\\d)(?:[.,](\\d{1,24}))?)?" + OFFSET);

    private static final Pattern DAY = Pattern.compile("\\d{4}-\\d\\d-\\d\\d");

    private IsoTime() {}

    public static boolean isDay(String text) {
        return DAY.matcher(text).matches();
    }

    /**
     * @param zone of a text without an offset; null: such a text is refused
     * @throws IllegalArgumentException with a message that quotes the text and names the error
     */
    static Instant parse(String text, @Nullable ZoneId zone) {
        Matcher matcher = match(text);
        if (matcher == null) {
            throw new IllegalArgumentException(Quote.of(text)
                    + " is not a valid time: use a date such as 2001-01-08T00:00Z, or seconds or milliseconds"
                    + " since 1970");
        }
        Instant instant;
        try {
            instant = instant(text, matcher, zone);
        } catch (DateTimeException e) {
            throw new IllegalArgumentException(Quote.of(text) + " is not a valid time: " + e.getMessage(), e);
        }
        if (instant.isBefore(Instant.EPOCH)) {
            throw new IllegalArgumentException(Quote.of(text) + " is before 1970, the earliest supported timestamp");
        }
        return instant;
    }

    /** Returns the time of a text that may be one; otherwise null. It may be before 1970, and is UTC without an offset. */
    public static @Nullable Instant parseOrNull(String text) {
        Matcher matcher = match(text);
        try {
            return matcher == null ? null : instant(text, matcher, ZoneOffset.UTC);
        } catch (DateTimeException e) {
            return null;
        }
    }

    private static @Nullable Matcher match(String text) {
        Matcher matcher = EXTENDED.matcher(text);
        return matcher.matches() || matcher.usePattern(BASIC).matches() ? matcher : null;
    }

    private static Instant instant(String text, Matcher matcher, @Nullable ZoneId zone) {
        LocalDate day = LocalDate.of(number(matcher, 1), number(matcher, 2), number(matcher, 3));
        String offset = matcher.group(8);
        if (offset != null) {
            return day.atTime(time(matcher)).toInstant(offset(offset));
        }
        if (zone == null) {
            throw new IllegalArgumentException(Quote.of(text)
                    + " has no time zone: add Z for UTC or an offset such as +01:00, or specify a zone, as in"
                    + " --zone Europe/Berlin");
        }
        return matcher.group(4) == null
                ? day.atStartOfDay(zone).toInstant()
                : inZone(text, day.atTime(time(matcher)), zone);
    }

    private static LocalTime time(Matcher matcher) {
        return LocalTime.of(number(matcher, 4), number(matcher, 5), number(matcher, 6), nanos(matcher.group(7)));
    }

    /**
     * Converts a local time of a zone. A clock that is set forward skips local times, and one that is set back repeats
     * them: such a time is refused.
     */
    private static Instant inZone(String text, LocalDateTime time, ZoneId zone) {
        List<ZoneOffset> offsets = zone.getRules().getValidOffsets(time);
        if (offsets.size() == 1) {
            return time.toInstant(offsets.get(0));
        }
        throw new IllegalArgumentException(Quote.of(text)
                + (offsets.isEmpty()
                        ? " does not exist in " + zone + ": it is skipped by a clock change"
                        : " occurs twice in " + zone + " because of a clock change: add the offset " + offsets.get(0)
                                + " or " + offsets.get(1)));
    }

    private static ZoneOffset offset(String text) {
        char first = text.charAt(0);
        return first == '+' || first == '-' ? ZoneOffset.of(text) : ZoneOffset.UTC;
    }

    private static int number(Matcher matcher, int group) {
        String digits = matcher.group(group);
        return digits == null ? 0 : Integer.parseInt(digits);
    }

    private static int nanos(@Nullable String fraction) {
        return fraction == null ? 0 : Integer.parseInt((fraction + "000000000").substring(0, 9));
    }
}
