package io.millrace.text;

import java.math.BigDecimal;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses and formats durations in whole milliseconds: {@code 90s}, {@code 1h30m}, {@code 1.5 h}, {@code 7d},
 * {@code 250ms}. Case does not matter.
 */
public final class Durations {
    private static final Pattern NUMBER = Pattern.compile("\\d{1,19}(?:\\.\\d{1,9})?");
    private static final Pattern PART = Pattern.compile("(" + NUMBER + ")\\s*([A-Za-z]+)\\s*");
    private static final String FORM =
            "is not a duration; use a number with a unit, such as 250ms, 90s, 15m, 1h30m or 7d";

    /** A unit with its spellings; {@link #format} prints the first one. */
    private record Unit(long millis, List<String> names) {}

    /** The units, largest first. */
    private static final List<Unit> UNITS = List.of(
            new Unit(604_800_000, List.of("w", "week", "weeks")),
            new Unit(86_400_000, List.of("d", "day", "days")),
            new Unit(3_600_000, List.of("h", "hour", "hours")),
            new Unit(60_000, List.of("m", "min", "minute", "minutes")),
            new Unit(1_000, List.of("s", "sec", "second", "seconds")),
            new Unit(1, List.of("ms", "millis")));

    private Durations() {}

    /**
     * Parses a duration, zero or longer, in which each number has its unit.
     *
     * @throws IllegalArgumentException with a message that quotes the text and names the error
     */
    public static Duration parse(String text) {
        return parse(text, null);
    }

    /**
     * As {@link #parse(String)}, but a number without a unit counts {@code plainUnit}; null: such a number is refused.
     */
    public static Duration parse(String text, @Nullable ChronoUnit plainUnit) {
        String stripped = text.strip();
        if (plainUnit != null && NUMBER.matcher(stripped).matches()) {
            return exact(text, millis(stripped, plainUnit.getDuration().toMillis()));
        }
        Matcher part = PART.matcher(stripped);
        BigDecimal sum = BigDecimal.ZERO;
        int larger = -1;
        int end = 0;
        while (part.find() && part.start() == end) {
            int unit = indexOf(part.group(2).toLowerCase(Locale.ROOT));
            if (unit < 0) {
                throw refused(text, "has an unknown unit; valid units are ms, s, m, h, d and w");
            }
            if (unit <= larger) {
                throw refused(text, "is not a duration; order the units from largest to smallest, as in 1h30m");
            }
            sum = sum.add(millis(part.group(1), UNITS.get(unit).millis()));
            larger = unit;
            end = part.end();
        }
        if (end == 0 || end < stripped.length()) {
            throw refused(text, FORM);
        }
        return exact(text, sum);
    }

    private static int indexOf(String name) {
        for (int at = 0; at < UNITS.size(); at++) {
            if (UNITS.get(at).names().contains(name)) {
                return at;
            }
        }
        return -1;
    }

    private static BigDecimal millis(String number, long unitMillis) {
        return new BigDecimal(number).multiply(BigDecimal.valueOf(unitMillis));
    }

    private static Duration exact(String text, BigDecimal millis) {
        if (millis.compareTo(BigDecimal.valueOf(Long.MAX_VALUE)) > 0) {
            throw refused(text, "exceeds the maximum duration");
        }
        if (millis.stripTrailingZeros().scale() > 0) {
            throw refused(text, "is not a whole number of milliseconds");
        }
        return Duration.ofMillis(millis.longValueExact());
    }

    private static IllegalArgumentException refused(String text, String why) {
        return new IllegalArgumentException(Quote.of(text) + " " + why);
    }

    /**
     * Formats a duration in the largest unit, up to days, that divides it: {@code 36h}. {@link #parse(String)} reads
     * the result.
     */
    public static String format(Duration duration) {
        long millis = duration.toMillis();
        for (Unit unit : UNITS.subList(1, UNITS.size())) {
            if (millis != 0 && millis % unit.millis() == 0) {
                return millis / unit.millis() + unit.names().get(0);
            }
        }
        return millis + "ms";
    }
}
