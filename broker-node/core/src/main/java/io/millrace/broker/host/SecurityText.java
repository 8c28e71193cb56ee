package io.millrace.broker.host;

import io.millrace.broker.cluster.SecurityLevel;
import java.util.List;

/** A {@link SecurityLevel} as the text of the file {@code security}. Pure. */
final class SecurityText {
    private static final int FORMAT = 1;

    private SecurityText() {}

    static String of(SecurityLevel level) {
        return CheckedText.of(List.of("format=" + FORMAT, "level=" + level));
    }

    /** Parses the file. Faults: NEWER_FORMAT, DAMAGED_DIRECTORY. */
    static SecurityLevel parse(String text, String file) {
        String level = CheckedText.parse(text, FORMAT, file).getOrDefault("level", "");
        try {
            return SecurityLevel.valueOf(level);
        } catch (IllegalArgumentException e) {
            throw CheckedText.damaged(file);
        }
    }
}
