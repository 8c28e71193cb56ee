package io.millrace.objects.format;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Identifies a restore point. It is the name of the manifest, so a listing is enough to choose one. Immutable.
 *
 * @param number of the backup
 * @param timeMillis the date of the snapshot, by the system clocks of the brokers; shard time before formats 4
 * @param token the random number that the cluster committed when the backup began
 */
public record ManifestId(long number, long timeMillis, long token) {
    private static final Pattern TEXT = Pattern.compile("([0-9]{10})-([0-9]{8}T[0-9]{6}\\.[0-9]{3}Z)-([0-9a-f]{16})");
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss.SSS'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    public ManifestId {
        ObjectId.checkNumber(number);
    }

    /** The inverse of {@link #toString}. */
    public static Optional<ManifestId> parse(String text) {
        Matcher parts = TEXT.matcher(text);
        try {
            return parts.matches()
                    ? Optional.of(new ManifestId(
                            Long.parseLong(parts.group(1)),
                            TIME.parse(parts.group(2), Instant::from).toEpochMilli(),
                            HexFormat.fromHexDigitsToLong(parts.group(3))))
                    : Optional.empty();
        } catch (DateTimeParseException e) {
            return Optional.empty();
        }
    }

    @Override
    public String toString() {
        return ObjectId.digits(number) + "-" + TIME.format(Instant.ofEpochMilli(timeMillis)) + "-"
                + HexFormat.of().toHexDigits(token);
    }
}
