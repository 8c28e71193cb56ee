package io.millrace.broker.config;

import java.util.Optional;

/** Finds the name that the user probably meant. Pure. */
public final class Spelling {
    private Spelling() {}

    /** Returns the known name nearest to the written one, if it is near enough to be a typing error. */
    public static Optional<String> closest(String written, Iterable<String> known) {
        String best = null;
        int least = 2 * Math.max(2, written.length() / 3) + 2;
        for (String name : known) {
            int distance = 2 * distance(written, name) - (isShortFor(written, name) ? 1 : 0);
            if (distance < least || (best != null && distance == least && name.compareTo(best) < 0)) {
                best = name;
                least = distance;
            }
        }
        return Optional.ofNullable(best);
    }

    /** Whether the name contains all written letters in their order. */
    private static boolean isShortFor(String written, String name) {
        int found = 0;
        for (int i = 0; i < name.length() && found < written.length(); i++) {
            found += name.charAt(i) == written.charAt(found) ? 1 : 0;
        }
        return found == written.length();
    }

    /** The Levenshtein distance: insertions, deletions and replacements. */
    static int distance(String a, String b) {
        int[] row = new int[b.length() + 1];
        for (int j = 0; j <= b.length(); j++) {
            row[j] = j;
        }
        for (int i = 1; i <= a.length(); i++) {
            int diagonal = row[0];
            row[0] = i;
            for (int j = 1; j <= b.length(); j++) {
                int replaced = diagonal + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
                diagonal = row[j];
                row[j] = Math.min(replaced, Math.min(row[j], row[j - 1]) + 1);
            }
        }
        return row[b.length()];
    }
}
