package io.millrace.broker.metadata.quota;

import java.util.Locale;

/** What a quota limits. The names are those in the {@code .proto} files. */
public enum QuotaKind {
    BYTES_IN,
    BYTES_OUT,
    STORED_BYTES,
    PARTITIONS;

    /** Whether the limit is in bytes per second. */
    public boolean isRate() {
        return this == BYTES_IN || this == BYTES_OUT;
    }

    /** Returns the name in messages and commands. */
    public String word() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
