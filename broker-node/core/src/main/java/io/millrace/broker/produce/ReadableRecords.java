package io.millrace.broker.produce;

import io.millrace.broker.config.ThisJvm;
import io.millrace.error.ErrorCode;
import io.millrace.record.BatchHeader;
import io.millrace.record.BatchReader;
import io.millrace.record.BatchValidator;
import io.millrace.record.BatchValidator.Timestamps;
import io.millrace.record.Compression;
import io.millrace.record.DecodeLimits;
import io.millrace.record.InvalidBatchException;
import io.millrace.record.SchemaIds;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Checks that all readers can decode a batch, whether a client has produced it or a link has copied it. Stateless. */
public final class ReadableRecords {
    /**
     * The memory that a reader of a snappy batch may need. Each reader holds a whole block on the heap beside its
     * records, and librdkafka writes a batch as one block.
     */
    private static final long SNAPPY_READER_BYTES = ThisJvm.memory().largestBlockBytes();

    private ReadableRecords() {}

    /**
     * Checks the records of a batch whose header and CRC are verified.
     *
     * @throws InvalidBatchException INVALID_BATCH or BATCH_EXPANDS_TOO_FAR
     */
    public static Timestamps verify(ByteBuffer batch, BatchHeader header, DecodeLimits limits) {
        return verify(batch, header, limits, null);
    }

    /** Does the same, and collects the schema IDs of the values unless {@code schemaIds} is null. */
    static Timestamps verify(ByteBuffer batch, BatchHeader header, DecodeLimits limits, @Nullable SchemaIds schemaIds) {
        if (exceedsHeap(batch, header, limits)) {
            throw new InvalidBatchException(
                    ErrorCode.BATCH_EXPANDS_TOO_FAR,
                    "Decompressing a snappy block needs more than " + SNAPPY_READER_BYTES
                            + " bytes (one eighth of the broker's heap)");
        }
        return BatchValidator.verifyRecords(batch, header, limits, schemaIds);
    }

    /** Whether readers of the batch need a larger heap than this broker has. */
    public static boolean exceedsHeap(ByteBuffer batch, BatchHeader header, DecodeLimits limits) {
        return header.compression() == Compression.SNAPPY
                && BatchReader.memoryBytes(batch, batch.position(), limits) > SNAPPY_READER_BYTES;
    }
}
