package io.millrace.cli.input;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Detects the separator of CSV fields: spreadsheets write commas, semicolons or tabs, depending on the locale. */
final class CsvSeparator {
    private static final String CANDIDATES = ",;\t|";

    private CsvSeparator() {}

    /**
     * Returns the most frequent candidate outside of quotes, in the first line that contains any. Returns a comma if no
     * line does, and null if more bytes are needed.
     */
    static @Nullable Character of(byte[] head, boolean isAll) {
        int[] counts = new int[CANDIDATES.length()];
        boolean isQuoted = false;
        for (char each : new String(head, StandardCharsets.ISO_8859_1).toCharArray()) {
            int candidate = CANDIDATES.indexOf(each);
            if (each == '"') {
                isQuoted = !isQuoted;
            } else if (candidate >= 0 && !isQuoted) {
                counts[candidate]++;
            } else if (each == '\n' && !isQuoted && most(counts) > 0) {
                return best(counts);
            }
        }
        return isAll ? (Character) best(counts) : null;
    }

    private static int most(int[] counts) {
        return Arrays.stream(counts).reduce(0, Math::max);
    }

    private static char best(int[] counts) {
        for (int at = 0; at < counts.length; at++) {
            if (counts[at] == most(counts)) {
                return CANDIDATES.charAt(at);
            }
        }
        throw new IllegalStateException("cannot determine the CSV separator");
    }
}
