package io.millrace.record;

/**
 * Limits on the decompressed records of one batch. They apply before memory is allocated: a reader stops decompressing
 * a batch as soon as its output exceeds the limit. The broker accepts a batch only within {@link #DEFAULT}, and every
 * reader uses the same limits. They must not be raised, because released clients have them too.
 *
 * @param maxRecords per batch
 * @param maxUncompressedBytes of the records of one batch
 * @param maxRatio of uncompressed to compressed bytes; checked only above {@link #RATIO_FREE_BYTES}, since the ratio of
 *     small batches of equal records has almost no bound
 */
public record DecodeLimits(int maxRecords, int maxUncompressedBytes, int maxRatio) {
    /** The output size up to which the ratio is not checked. */
    public static final int RATIO_FREE_BYTES = 4 << 20;

    /** The maximum number of headers of a new record. A decoded header takes 30 times its smallest encoded size. */
    public static final int MAX_HEADERS = 1 << 16;

    /** 8 Mi records, 64 MiB, 1000 to 1. */
    public static final DecodeLimits DEFAULT = new DecodeLimits(8 << 20, 64 << 20, 1000);

    public DecodeLimits {
        if (maxRecords < 1 || maxUncompressedBytes < 1 || maxRatio < 1) {
            throw new IllegalArgumentException(
                    "Decode limits must be at least 1: " + maxRecords + ", " + maxUncompressedBytes + ", " + maxRatio);
        }
    }

    /** Returns these limits with an uncompressed size of at most {@code bytes}. */
    public DecodeLimits upTo(int bytes) {
        return new DecodeLimits(maxRecords, Math.min(maxUncompressedBytes, bytes), maxRatio);
    }

    /** Returns the minimum compressed size that may expand to this number of bytes. */
    int minCompressedBytes(int uncompressedBytes) {
        return uncompressedBytes <= RATIO_FREE_BYTES ? 0 : (uncompressedBytes - 1) / maxRatio + 1;
    }

    /** Returns the maximum decompressed size of this number of compressed bytes. */
    int outputLimit(int compressedBytes) {
        long byRatio = Math.max(RATIO_FREE_BYTES, (long) compressedBytes * maxRatio);
        return (int) Math.min(maxUncompressedBytes, byRatio);
    }
}
