package io.millrace.broker.fetch;

import io.millrace.text.IsoTime;
import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalTime;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A point in time, a date or a time of day, without its spelling.
 *
 * @param amount seconds since 1970, days since 1970, or seconds since midnight
 */
record TimeValue(Kind kind, BigDecimal amount) {
    private static final Pattern TIME_OF_DAY = Pattern.compile("\\d\\d:\\d\\d(?::\\d\\d(?:\\.\\d{1,9})?)?");

    /** The kinds, with the powers of ten by which stored numbers differ from the amount. */
    @SuppressWarnings("ImmutableEnumChecker") // The lists are unmodifiable.
    enum Kind {
        TIMESTAMP(List.of(0, 3, 6, 9)),
        DATE(List.of(0)),
        TIME_OF_DAY(List.of(3, 6, 9));

        private final List<Integer> exponents;

        Kind(List<Integer> exponents) {
            this.exponents = exponents;
        }
    }

    /** Reads ISO 8601, in which a timestamp without an offset is in UTC. Returns null for any other text. */
    static @Nullable TimeValue parse(String text) {
        // The separators exclude most other texts without a pattern, because a search calls this for each record.
        if (hasAt(text, 2, ":")) {
            return parseTimeOfDay(text);
        }
        Instant time = hasAt(text, 4, "-") || hasAt(text, 8, "T") ? IsoTime.parseOrNull(text) : null;
        if (time == null) {
            return null;
        }
        return IsoTime.isDay(text)
                ? new TimeValue(Kind.DATE, BigDecimal.valueOf(TimeUnit.SECONDS.toDays(time.getEpochSecond())))
                : new TimeValue(
                        Kind.TIMESTAMP,
                        BigDecimal.valueOf(time.getEpochSecond()).add(BigDecimal.valueOf(time.getNano(), 9)));
    }

    private static boolean hasAt(String text, int index, String separator) {
        return text.regionMatches(true, index, separator, 0, 1);
    }

    private static @Nullable TimeValue parseTimeOfDay(String text) {
        try {
            return TIME_OF_DAY.matcher(text).matches()
                    ? new TimeValue(
                            Kind.TIME_OF_DAY,
                            BigDecimal.valueOf(LocalTime.parse(text).toNanoOfDay(), 9))
                    : null;
        } catch (DateTimeException e) {
            return null;
        }
    }

    boolean isSameAs(TimeValue other) {
        return kind == other.kind && amount.compareTo(other.amount) == 0;
    }

    /** Returns whether a number is this time in one of the usual units. */
    boolean isStoredAs(BigDecimal number) {
        return kind.exponents.stream()
                .anyMatch(exponent -> amount.scaleByPowerOfTen(exponent).compareTo(number) == 0);
    }
}
