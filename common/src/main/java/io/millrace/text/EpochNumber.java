package io.millrace.text;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.regex.Pattern;

/**
 * A time as a number since 1970-01-01T00:00Z. The magnitude of the number determines the unit: each unit covers
 * 1973-03-03 to 2286-11-20, and these four ranges do not overlap. Every other number except 0 is refused, because no
 * unit makes a likely time of it. So is a number that may be a date without separators, or that may have been rounded.
 */
record EpochNumber(EpochUnit unit, Instant instant) {
    private static final Pattern FORM = Pattern.compile("-?\\d{1,24}(?:\\.\\d{1,24})?(?:[eE]\\+?\\d{1,2})?");
    private static final BigDecimal FIRST_SECOND = BigDecimal.valueOf(100_000_000);
    private static final BigDecimal END_SECOND = BigDecimal.valueOf(10_000_000_000L);
    private static final BigDecimal YEAR_10000 = BigDecimal.valueOf(253_402_300_800L);

    /**
     * From 1980 to March 2030, a number is taken as a Unix time even if its digits spell a date. Dates with a year of four
     * digits hardly ever fall into this range, and one in 200 real times would be refused.
     */
    private static final BigDecimal FIRST_LIKELY_SECOND = BigDecimal.valueOf(315_532_800);

    private static final BigDecimal END_LIKELY_SECOND = BigDecimal.valueOf(1_900_000_000);

    private static final String YEAR = "(19|20)\\d\\d";
    private static final String MONTH = "(0[1-9]|1[0-2])";
    private static final String DAY = "(0[1-9]|[12]\\d|3[01])";
    private static final String HOUR = "([01]\\d|2[0-4])";
    private static final String MINUTE = "[0-5]\\d";

    private static final String SECONDS = "([0-5]\\d(\\d{3})*)?";

    /** The forms of 2018013101, 310120180100 and 1801310100, each with optional seconds and their fraction. */
    private static final Pattern DATE_DIGITS = Pattern.compile(String.join(
            "|",
            "(" + YEAR + MONTH + DAY + "|" + DAY + MONTH + YEAR + "|" + MONTH + DAY + YEAR + ")" + HOUR + "(" + MINUTE
                    + SECONDS + ")?",
            "\\d\\d" + MONTH + DAY + HOUR + MINUTE + SECONDS));

    static boolean matches(String text) {
        return FORM.matcher(text).matches();
    }

    /** @param text for which {@link #matches} returns true */
    static EpochNumber parse(String text) {
        BigDecimal number = new BigDecimal(text);
        if (number.signum() <= 0) {
            return parse(text, EpochUnit.MILLISECONDS);
        }
        for (EpochUnit unit : EpochUnit.values()) {
            BigDecimal seconds = unit.seconds(number);
            if (seconds.compareTo(FIRST_SECOND) >= 0 && seconds.compareTo(END_SECOND) < 0) {
                EpochNumber read = parse(text, unit);
                boolean isLikely =
                        seconds.compareTo(FIRST_LIKELY_SECOND) >= 0 && seconds.compareTo(END_LIKELY_SECOND) < 0;
                if (!isLikely
                        && DATE_DIGITS.matcher(number.toBigInteger().toString()).matches()) {
                    throw new UnknownUnitException(Quote.of(text) + " is ambiguous: it looks like a date without"
                            + " separators, and " + reading(number, unit) + "; write a date such as 2001-01-08T00:00Z");
                }
                return read;
            }
        }
        throw new UnknownUnitException(Quote.of(text) + " is not a plausible timestamp in any unit: "
                + reading(number, EpochUnit.SECONDS) + ", " + reading(number, EpochUnit.MILLISECONDS)
                + "; use a date instead, such as 2001-01-08T00:00Z");
    }

    /** @param text for which {@link #matches} returns true */
    static EpochNumber parse(String text, EpochUnit unit) {
        BigDecimal number = new BigDecimal(text);
        BigDecimal seconds = unit.seconds(number);
        if (number.signum() < 0) {
            throw new IllegalArgumentException(Quote.of(text) + " is before 1970, the earliest supported timestamp");
        }
        if (seconds.compareTo(YEAR_10000) >= 0) {
            throw new IllegalArgumentException(
                    Quote.of(text) + " is not a plausible timestamp: " + reading(number, unit));
        }
        BigDecimal step = unit.seconds(number.ulp());
        if (number.signum() > 0 && step.compareTo(BigDecimal.ONE) > 0) {
            throw new IllegalArgumentException(Quote.of(text) + " may have been rounded: its last digit stands for "
                    + step.toBigInteger() + " seconds; write all digits, without an exponent");
        }
        return new EpochNumber(unit, instant(seconds));
    }

    /**
     * @param text for which {@link #matches} returns true; refused if its magnitude implies another unit than
     *     milliseconds
     */
    static EpochNumber parseMillis(String text) {
        EpochNumber read = parse(text);
        if (read.unit != EpochUnit.MILLISECONDS) {
            BigDecimal number = new BigDecimal(text);
            throw new IllegalArgumentException(Quote.of(text) + " is not a plausible timestamp in milliseconds: "
                    + reading(number, EpochUnit.MILLISECONDS) + ", " + reading(number, read.unit)
                    + "; use a date instead");
        }
        return read;
    }

    /** Returns the time that a number would mean in this unit, for an error message. */
    private static String reading(BigDecimal number, EpochUnit unit) {
        String time;
        try {
            Instant instant = instant(unit.seconds(number));
            int year = instant.atOffset(ZoneOffset.UTC).getYear();
            time = year > 9999 ? "the year " + year : instant.toString();
        } catch (ArithmeticException | DateTimeException e) {
            time = "out of range";
        }
        return "in " + unit + " it would be " + time;
    }

    private static Instant instant(BigDecimal seconds) {
        BigDecimal whole = seconds.setScale(0, RoundingMode.FLOOR);
        long nanos = seconds.subtract(whole).movePointRight(9).longValue();
        return Instant.ofEpochSecond(whole.longValueExact(), nanos);
    }
}
