package io.millrace.text;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * A time as a number since 1970-01-01T00:00Z. The magnitude of the number determines the unit: each unit covers
 * 1973-03-03 to 2286-11-20, and these four ranges do not overlap. Every other number except 0 is refused, because no
 * unit makes a likely time of it.
 */
record EpochNumber(Unit unit, Instant instant) {
    private static final Pattern FORM = Pattern.compile("-?\\d{1,24}(?:\\.\\d{1,24})?(?:[eE]\\+?\\d{1,2})?");
    private static final BigDecimal FIRST_SECOND = BigDecimal.valueOf(100_000_000);
    private static final BigDecimal END_SECOND = BigDecimal.valueOf(10_000_000_000L);

    enum Unit {
        SECONDS(0),
        MILLISECONDS(3),
        MICROSECONDS(6),
        NANOSECONDS(9);

        private final int digits;

        Unit(int digits) {
            this.digits = digits;
        }

        private BigDecimal seconds(BigDecimal number) {
            return number.movePointLeft(digits);
        }

        /** Returns the time that a number would mean in this unit, for an error message. */
        private String reading(BigDecimal number) {
            String time;
            try {
                Instant instant = EpochNumber.instant(seconds(number));
                int year = instant.atOffset(ZoneOffset.UTC).getYear();
                time = year > 9999 ? "the year " + year : instant.toString();
            } catch (ArithmeticException | DateTimeException e) {
                time = "out of range";
            }
            return "in " + name().toLowerCase(Locale.ROOT) + " it would be " + time;
        }
    }

    static boolean matches(String text) {
        return FORM.matcher(text).matches();
    }

    /** @param text for which {@link #matches} returns true */
    static EpochNumber parse(String text) {
        BigDecimal number = new BigDecimal(text);
        if (number.signum() == 0) {
            return new EpochNumber(Unit.MILLISECONDS, Instant.EPOCH);
        }
        for (Unit unit : Unit.values()) {
            BigDecimal seconds = unit.seconds(number);
            if (seconds.compareTo(FIRST_SECOND) >= 0 && seconds.compareTo(END_SECOND) < 0) {
                return new EpochNumber(unit, instant(seconds));
            }
        }
        throw number.signum() < 0
                ? new IllegalArgumentException(Quote.of(text) + " is before 1970, the earliest supported timestamp")
                : new IllegalArgumentException(Quote.of(text) + " is not a plausible timestamp in any unit: "
                        + Unit.SECONDS.reading(number) + ", " + Unit.MILLISECONDS.reading(number)
                        + "; use a date instead, such as 2001-01-08T00:00Z");
    }

    /**
     * @param text for which {@link #matches} returns true; refused if its magnitude implies another unit than
     *     milliseconds
     */
    static EpochNumber parseMillis(String text) {
        EpochNumber read = parse(text);
        if (read.unit != Unit.MILLISECONDS) {
            BigDecimal number = new BigDecimal(text);
            throw new IllegalArgumentException(Quote.of(text) + " is not a plausible timestamp in milliseconds: "
                    + Unit.MILLISECONDS.reading(number) + ", " + read.unit.reading(number)
                    + "; use a date instead");
        }
        return read;
    }

    private static Instant instant(BigDecimal seconds) {
        BigDecimal whole = seconds.setScale(0, RoundingMode.FLOOR);
        long nanos = seconds.subtract(whole).movePointRight(9).longValue();
        return Instant.ofEpochSecond(whole.longValueExact(), nanos);
    }
}
