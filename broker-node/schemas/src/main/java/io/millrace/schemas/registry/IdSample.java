package io.millrace.schemas.registry;

import io.millrace.record.SchemaIds;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides from some records of a partition whether they begin with schema IDs. Many 64-bit integers look as if they did.
 * Values of eight bytes therefore count only if they all have an ID, and if there are few different IDs. Used by one
 * thread at a time.
 */
final class IdSample {
    /** A registry that starts at 1 is far from higher IDs, and other binary data often looks as if it had one. */
    private static final int MAX_ID = 100_000;

    private static final int MAX_SHORT_VALUE_IDS = 10;

    private final Set<Integer> shortValueIds = new HashSet<>();
    private boolean hasIntegers;
    private boolean isCertain;

    void add(byte @Nullable [] key, byte @Nullable [] value) {
        // A key of eight bytes is usually an integer.
        if (mustHaveId(key) || mustHaveId(value)) {
            isCertain = true;
        } else if (!hasIntegers && value != null && value.length == Long.BYTES && value[0] == 0) {
            shortValueIds.add(SchemaIds.of(value));
            hasIntegers = !hasId(value) || shortValueIds.size() > MAX_SHORT_VALUE_IDS;
        }
    }

    /** Whether there are IDs, whatever the other records contain. */
    boolean isCertain() {
        return isCertain;
    }

    boolean hasIds() {
        return isCertain || (!shortValueIds.isEmpty() && !hasIntegers);
    }

    private static boolean mustHaveId(byte @Nullable [] data) {
        return data != null && data.length != Long.BYTES && hasId(data);
    }

    private static boolean hasId(byte[] data) {
        int id = SchemaIds.of(data);
        return id > 0 && id <= MAX_ID;
    }
}
