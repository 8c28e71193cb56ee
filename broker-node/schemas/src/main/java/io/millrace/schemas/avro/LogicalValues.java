package io.millrace.schemas.avro;

import com.google.common.primitives.Ints;
import io.millrace.schemas.format.ProblemException;
import io.millrace.text.Quote;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.nio.ByteBuffer;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Objects;
import java.util.UUID;
import java.util.regex.Pattern;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;
import org.apache.avro.io.BinaryDecoder;
import org.apache.avro.io.BinaryEncoder;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.EncoderFactory;
import org.jspecify.annotations.Nullable;

/** Converts between the stored and the readable form of dates, times, decimals and UUIDs. */
final class LogicalValues {
    private static final long NANOS_PER_SECOND = 1_000_000_000;
    private static final long SECONDS_PER_DAY = 86_400;

    /** The limit for the bytes and the scale of a decimal keeps it within the 1,000 digits that JSON parsers accept. */
    private static final int MAX_DECIMAL_SIZE = 400;

    private static final int UUID_BYTES = 16;
    private static final Pattern UUID_TEXT = Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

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

    /** Returns whether a binary type contains a number. */
    static boolean isNumber(Schema type) {
        return decimal(type) != null || isBigDecimal(type);
    }

    /** Returns what the stored values of a type mean, or null if it has no known logical type. */
    static @Nullable String meaning(Schema type) {
        LogicalTypes.Decimal decimal = decimal(type);
        if (decimal != null) {
            return "decimal with scale " + decimal.getScale();
        }
        return type.getLogicalType() != null || isBigDecimal(type) || isUuid(type) ? type.getProp("logicalType") : null;
    }

    /** Unlike the library, this method also accepts a precision and a scale in quotes. */
    private static LogicalTypes.@Nullable Decimal decimal(Schema type) {
        if (type.getLogicalType() instanceof LogicalTypes.Decimal decimal) {
            return decimal;
        } else if (!"decimal".equals(type.getProp("logicalType"))) {
            return null;
        }
        Integer precision = Ints.tryParse(String.valueOf(type.getObjectProp("precision")));
        Integer scale = Ints.tryParse(Objects.toString(type.getObjectProp("scale"), "0"));
        return precision != null
                        && scale != null
                        && precision > 0
                        && scale >= 0
                        && scale <= Math.min(precision, MAX_DECIMAL_SIZE)
                ? LogicalTypes.decimal(precision, scale)
                : null;
    }

    private static boolean isBigDecimal(Schema type) {
        return type.getType() == Schema.Type.BYTES && "big-decimal".equals(type.getProp("logicalType"));
    }

    /** Returns the number in the bytes, or null if they contain none. A standard decimal must contain one. */
    static @Nullable String formatNumber(Schema type, byte[] bytes) {
        LogicalTypes.Decimal decimal = decimal(type);
        boolean hasValidSize = bytes.length > 0 && bytes.length <= MAX_DECIMAL_SIZE;
        if (decimal != null && (hasValidSize || type.getLogicalType() != null)) {
            checkSize(decimal.getScale(), bytes.length);
            return new BigDecimal(new BigInteger(bytes), decimal.getScale()).toPlainString();
        }
        return hasValidSize && isBigDecimal(type) ? formatBigDecimal(bytes) : null;
    }

    /** The bytes contain the length of the unscaled value, that value, and the scale. */
    private static @Nullable String formatBigDecimal(byte[] bytes) {
        try {
            BinaryDecoder in = DecoderFactory.get().binaryDecoder(bytes, null);
            int length = in.readInt();
            if (length <= 0 || length > bytes.length) {
                return null;
            }
            byte[] digits = new byte[length];
            in.readFixed(digits);
            int scale = in.readInt();
            return in.isEnd() && Math.abs((long) scale) <= MAX_DECIMAL_SIZE
                    ? new BigDecimal(new BigInteger(digits), scale).toString()
                    : null;
        } catch (IOException malformed) {
            return null;
        }
    }

    /** Returns the bytes of a type for which {@link #isNumber} is true. */
    static byte[] numberBytes(Schema type, BigDecimal value) throws IOException {
        LogicalTypes.Decimal decimal = decimal(type);
        if (decimal != null) {
            return decimalBytes(decimal, value, type.getType() == Schema.Type.FIXED ? type.getFixedSize() : 1);
        }
        byte[] digits = value.unscaledValue().toByteArray();
        checkSize(Math.abs(value.scale()), digits.length);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        BinaryEncoder out = EncoderFactory.get().directBinaryEncoder(bytes, null);
        out.writeBytes(digits);
        out.writeInt(value.scale());
        return bytes.toByteArray();
    }

    static boolean isUuid(Schema type) {
        return type.getType() == Schema.Type.FIXED
                && type.getFixedSize() == UUID_BYTES
                && "uuid".equals(type.getProp("logicalType"));
    }

    static String formatUuid(byte[] bytes) {
        ByteBuffer halves = ByteBuffer.wrap(bytes);
        return new UUID(halves.getLong(0), halves.getLong(Long.BYTES)).toString();
    }

    /** Returns the bytes of a UUID, or null if the text is none. */
    static byte @Nullable [] uuidBytes(String text) {
        return UUID_TEXT.matcher(text).matches() ? HexFormat.of().parseHex(text.replace("-", "")) : null;
    }

    /** Returns the unscaled value in two's complement, extended to a minimum size. It never rounds. */
    private static byte[] decimalBytes(LogicalTypes.Decimal type, BigDecimal value, int minSize) {
        checkSize(type.getScale(), minSize);
        BigDecimal scaled = value.setScale(type.getScale(), RoundingMode.DOWN);
        if (scaled.compareTo(value) != 0 || scaled.precision() > type.getPrecision()) {
            throw new ProblemException(value + " does not fit a decimal with precision " + type.getPrecision()
                    + " and scale " + type.getScale());
        }
        byte[] digits = scaled.unscaledValue().toByteArray();
        checkSize(type.getScale(), digits.length);
        byte[] bytes = new byte[Math.max(minSize, digits.length)];
        Arrays.fill(bytes, (byte) (value.signum() < 0 ? -1 : 0));
        System.arraycopy(digits, 0, bytes, bytes.length - digits.length, digits.length);
        return bytes;
    }

    private static void checkSize(int scale, int bytes) {
        if (bytes == 0 || Math.max(bytes, scale) > MAX_DECIMAL_SIZE) {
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
