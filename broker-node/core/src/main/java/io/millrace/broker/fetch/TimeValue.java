package io.millrace.broker.fetch;

import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A point in time, a date or a time of day, without its spelling.
 *
 * @param amount seconds since 1970, days since 1970, or seconds since midnight
 */
record TimeValue(Kind kind, BigDecimal amount) {
    private static final Pattern TIMESTAMP = Pattern.compile(
            "(\\d{4}-\\d\\d-\\d\\d)[Tt ](\\d\\d:\\d\\d(?::\\d\\d(?:[.,]\\d{1,9})?)?) ?(?:[Zz]|UTC|([-+]\\d\\d(?::?\\d\\d)?))?(?:\\[[-+\\w/]{1,40}])?");

    /** The basic format of ISO 8601 has no separators, as in {@code 20240501T100000Z}. */
    private static final Pattern BASIC = Pattern.compile("^(\\d{4})(\\d\\d)(\\d\\d)[Tt](\\d\\d)(\\d\\d)(\\d\\d)");

    private static final Pattern DATE = Pattern.compile("\\d{4}-\\d\\d-\\d\\d");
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
        boolean mayBeBasic = text.length() > 8 && Character.toUpperCase(text.charAt(8)) == 'T';
        return parseExtended(mayBeBasic ? BASIC.matcher(text).replaceFirst("$1-$2-$3T$4:$5:$6") : text);
    }

    private static @Nullable TimeValue parseExtended(String text) {
        if (text.length() < 5 || (text.charAt(4) != '-' && text.charAt(2) != ':')) {
            return null;
        }
        try {
            Matcher timestamp = TIMESTAMP.matcher(text);
            if (timestamp.matches()) {
                LocalTime time = LocalTime.parse(timestamp.group(2).replace(',', '.'));
                ZoneOffset offset = timestamp.group(3) == null ? ZoneOffset.UTC : ZoneOffset.of(timestamp.group(3));
                long days = LocalDate.parse(timestamp.group(1)).toEpochDay();
                long midnight = TimeUnit.DAYS.toSeconds(days) - offset.getTotalSeconds();
                return new TimeValue(Kind.TIMESTAMP, seconds(time).add(BigDecimal.valueOf(midnight)));
            }
            if (DATE.matcher(text).matches()) {
                return new TimeValue(
                        Kind.DATE, BigDecimal.valueOf(LocalDate.parse(text).toEpochDay()));
            }
            return TIME_OF_DAY.matcher(text).matches()
                    ? new TimeValue(Kind.TIME_OF_DAY, seconds(LocalTime.parse(text)))
                    : null;
        } catch (DateTimeException e) {
            return null;
        }
    }

    private static BigDecimal seconds(LocalTime time) {
        return BigDecimal.valueOf(time.toNanoOfDay(), 9);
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
