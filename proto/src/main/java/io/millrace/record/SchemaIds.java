package io.millrace.record;

import io.millrace.error.ErrorCode;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Collects the schema IDs of a batch's values while the batch is validated. Such a value begins with a zero byte and a
 * four-byte ID. Used by one thread at a time.
 */
public final class SchemaIds {
    /** The size of the zero byte and the ID. */
    public static final int PREFIX_BYTES = 5;

    /** The maximum number of different IDs in one batch. */
    static final int MAX_IDS = 1_000;

    private final Map<Integer, Integer> firstRecords = new LinkedHashMap<>();
    private long lastPrefix = Long.MIN_VALUE;

    /** Returns the ID with which a value begins, or a negative number if it has none. */
    public static int of(byte[] value) {
        return value.length < PREFIX_BYTES || value[0] != 0
                ? -1
                : ByteBuffer.wrap(value).getInt(1);
    }

    /** Returns the index of the first record with each ID, in the order of the records. */
    public Map<Integer, Integer> firstRecords() {
        return Collections.unmodifiableMap(firstRecords);
    }

    /** Adds the ID of the current record, unless it is a tombstone. Throws INVALID_RECORD if it has none. */
    void add(BatchReader record) {
        long prefix = record.peekValue(PREFIX_BYTES);
        if (prefix != lastPrefix && record.valueLength() >= 0) {
            add(prefix, record.offsetDelta());
        }
    }

    private void add(long prefix, int index) {
        if (prefix < 0 || prefix > Integer.MAX_VALUE) {
            throw new InvalidBatchException(
                    ErrorCode.INVALID_RECORD,
                    "The value of record " + index + " in the batch does not begin with a schema ID, which the topic"
                            + " requires (schema.validation=id). Use a serializer for the schema registry.");
        }
        firstRecords.putIfAbsent((int) prefix, index);
        lastPrefix = prefix;
        if (firstRecords.size() > MAX_IDS) {
            throw new InvalidBatchException(
                    ErrorCode.INVALID_RECORD,
                    "The batch has more than " + MAX_IDS + " different schema IDs. Send smaller batches.");
        }
    }
}
