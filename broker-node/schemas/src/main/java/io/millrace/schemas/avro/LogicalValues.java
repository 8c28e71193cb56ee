package io.millrace.schemas.avro;

import io.millrace.schemas.format.ProblemException;
import io.millrace.text.Quote;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.Arrays;
import org.apache.avro.LogicalTypes;
import org.jspecify.annotations.Nullable;

/** Converts between the stored and the readable form of dates, times and decimals. */
final class LogicalValues {
    private static final long NANOS_PER_SECOND = 1_000_000_000;
    private static final long SECONDS_PER_DAY = 86_400;

    /** The limit for the bytes and the scale of a decimal keeps it within the 1,000 digits that JSON parsers accept. */
    private static final int MAX_DECIMAL_SIZE = 400;

    private LogicalValues() {}

    /** Returns ISO 8601 text, or null if the number is not a date or time. */
    static @Nullable String formatTime(String type, long value) {
        long units = unitsPerSecond(type);
        if (type.equals("date")) {
            return LocalDate.ofEpochDay(value).toString();
        } else if (type.startsWith("time-") && value >= 0 && value < SECONDS_PER_DAY * units) {
            return withSeconds(LocalTime.ofNanoOfDay(value * (NANOS_PER_SECOND / units)));
        } else if (type.contains("timestamp-")) {
            int nanos = (int) (Math.floorMod(value, units) * (NANOS_PER_SECOND / units));
            LocalDateTime time = LocalDateTime.ofEpochSecond(Math.floorDiv(value, units), nanos, ZoneOffset.UTC);
            return time.toLocalDate() + "T" + withSeconds(time.toLocalTime()) + (type.startsWith("local-") ? "" : "Z");
        }
        return null;
    }

    static long parseTime(String type, String text) {
        try {
            if (type.equals("date")) {
                return Math.toIntExact(LocalDate.parse(text).toEpochDay());
            }
            String withDate = type.startsWith("time-") ? "1970-01-01T" + text : text;
            Instant time = OffsetDateTime.parse(type.startsWith("timestamp-") ? withDate : withDate + "Z")
                    .toInstant();
            BigDecimal seconds = BigDecimal.valueOf(time.getEpochSecond()).add(BigDecimal.valueOf(time.getNano(), 9));
            return seconds.multiply(BigDecimal.valueOf(unitsPerSecond(type))).longValueExact();
        } catch (DateTimeException | ArithmeticException e) {
            throw new ProblemException(
                    "expected a " + type + " such as " + formatTime(type, 1) + ", but found " + Quote.of(text));
        }
    }

    static String formatDecimal(LogicalTypes.Decimal type, byte[] bytes) {
        checkSize(type, bytes.length);
        return new BigDecimal(new BigInteger(bytes), type.getScale()).toPlainString();
    }

    /** Returns the unscaled value in two's complement, extended to a minimum size. It never rounds. */
    static byte[] decimalBytes(LogicalTypes.Decimal type, BigDecimal value, int minSize) {
        checkSize(type, minSize);
        BigDecimal scaled = value.setScale(type.getScale(), RoundingMode.DOWN);
        if (scaled.compareTo(value) != 0 || scaled.precision() > type.getPrecision()) {
            throw new ProblemException(value + " does not fit a decimal with precision " + type.getPrecision()
                    + " and scale " + type.getScale());
        }
        byte[] digits = scaled.unscaledValue().toByteArray();
        checkSize(type, digits.length);
        byte[] bytes = new byte[Math.max(minSize, digits.length)];
        Arrays.fill(bytes, (byte) (value.signum() < 0 ? -1 : 0));
        System.arraycopy(digits, 0, bytes, bytes.length - digits.length, digits.length);
        return bytes;
    }

    private static void checkSize(LogicalTypes.Decimal type, int bytes) {
        if (bytes == 0 || Math.max(bytes, type.getScale()) > MAX_DECIMAL_SIZE) {
            throw new ProblemException("the decimal is empty, or its size or scale exceeds " + MAX_DECIMAL_SIZE);
        }
    }

    private static long unitsPerSecond(String type) {
        return type.endsWith("millis") ? 1_000 : type.endsWith("micros") ? 1_000_000 : NANOS_PER_SECOND;
    }

    private static String withSeconds(LocalTime time) {
        return time.getSecond() == 0 && time.getNano() == 0 ? time + ":00" : time.toString();
    }
}
