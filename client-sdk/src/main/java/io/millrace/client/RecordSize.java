package io.millrace.client;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** Estimates the memory of a record, in the client or in a broker. */
final class RecordSize {
    /** The objects of a record or of a header, apart from their data. */
    private static final int OVERHEAD_BYTES = 96;

    private RecordSize() {}

    static int of(byte @Nullable [] key, byte @Nullable [] value, List<Header> headers) {
        long bytes = OVERHEAD_BYTES + length(key) + length(value);
        for (Header header : headers) {
            bytes += OVERHEAD_BYTES + header.key().length() + length(header.value());
        }
        return (int) Math.min(bytes, Integer.MAX_VALUE);
    }

    private static long length(byte @Nullable [] bytes) {
        return bytes == null ? 0 : bytes.length;
    }
}
