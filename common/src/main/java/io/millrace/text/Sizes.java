package io.millrace.text;

import java.math.BigDecimal;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses and formats numbers of bytes: {@code 10MB}, {@code 10 MiB}, {@code 1.5GiB}, {@code 4096}. Case does not
 * matter.
 */
public final class Sizes {
    private static final Pattern FORM = Pattern.compile("(\\d{1,19}(?:\\.\\d{1,9})?)\\s*([A-Za-z]*)");

    private static final Map<String, Long> UNITS = Map.ofEntries(
            Map.entry("", 1L),
            Map.entry("b", 1L),
            Map.entry("kb", 1_000L),
            Map.entry("mb", 1_000_000L),
            Map.entry("gb", 1_000_000_000L),
            Map.entry("tb", 1_000_000_000_000L),
            Map.entry("ki", 1L << 10),
            Map.entry("mi", 1L << 20),
            Map.entry("gi", 1L << 30),
            Map.entry("ti", 1L << 40),
            Map.entry("kib", 1L << 10),
            Map.entry("mib", 1L << 20),
            Map.entry("gib", 1L << 30),
            Map.entry("tib", 1L << 40));

    private static final List<String> AMBIGUOUS = List.of("k", "m", "g", "t");

    private Sizes() {}

    /**
     * Returns the number of bytes, 0 or more. A number without a unit counts bytes.
     *
     * @throws IllegalArgumentException with a message that quotes the text and names the error
     */
    public static long parse(String text) {
        Matcher matcher = FORM.matcher(text.strip());
        if (!matcher.matches()) {
            throw refused(text, "is not a size; use a number of bytes or a value such as 64KiB, 10MB or 4GiB");
        }
        String unit = matcher.group(2).toLowerCase(Locale.ROOT);
        if (AMBIGUOUS.contains(unit)) {
            String letter = unit.toUpperCase(Locale.ROOT);
            throw refused(
                    text, "is ambiguous: use " + letter + "iB for powers of 1024, " + letter + "B for powers of 1000");
        }
        Long factor = UNITS.get(unit);
        if (factor == null) {
            throw refused(text, "has an unknown unit; valid units are B, KB, MB, GB, TB, KiB, MiB, GiB and TiB");
        }
        BigDecimal bytes = new BigDecimal(matcher.group(1)).multiply(BigDecimal.valueOf(factor));
        if (bytes.stripTrailingZeros().scale() > 0) {
            throw refused(text, "is not a whole number of bytes");
        }
        if (bytes.compareTo(BigDecimal.valueOf(Long.MAX_VALUE)) > 0) {
            throw refused(text, "exceeds the maximum size");
        }
        return bytes.longValueExact();
    }

    private static IllegalArgumentException refused(String text, String why) {
        return new IllegalArgumentException(Quote.of(text) + " " + why);
    }

    /** Formats a size in the largest unit that divides it: {@code 256MiB}. {@link #parse} reads the result. */
    public static String format(long bytes) {
        for (String unit : List.of("TiB", "GiB", "MiB", "KiB")) {
            long size = UNITS.getOrDefault(unit.toLowerCase(Locale.ROOT), 1L);
            if (bytes != 0 && bytes % size == 0) {
                return bytes / size + unit;
            }
        }
        return bytes + "B";
    }
}
