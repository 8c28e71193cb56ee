package io.millrace.objects.format;

import java.util.HexFormat;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Identifies a pack, snapshot part or lock in its repository. Immutable.
 *
 * @param number of the backup that wrote the object
 * @param random makes the id unique without coordination
 */
public record ObjectId(long number, long random) {
    public static final long MAX_NUMBER = 9_999_999_999L;

    private static final Pattern TEXT = Pattern.compile("([0-9]{10})-([0-9a-f]{16})");

    public ObjectId {
        checkNumber(number);
    }

    static void checkNumber(long number) {
        if (number < 0 || number > MAX_NUMBER) {
            throw new IllegalArgumentException("Backup number " + number + " is out of range");
        }
    }

    static String digits(long number) {
        return String.format(Locale.ROOT, "%010d", number);
    }

    /** The inverse of {@link #toString}. */
    public static Optional<ObjectId> parse(String text) {
        Matcher parts = TEXT.matcher(text);
        return parts.matches()
                ? Optional.of(
                        new ObjectId(Long.parseLong(parts.group(1)), HexFormat.fromHexDigitsToLong(parts.group(2))))
                : Optional.empty();
    }

    @Override
    public String toString() {
        return digits(number) + "-" + HexFormat.of().toHexDigits(random);
    }
}
