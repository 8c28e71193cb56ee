package io.millrace.record;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** Builds batches with a correct header and CRC around any bytes. */
final class RawBatches {
    private RawBatches() {}

    /** Returns a batch with these bytes after its header, unchanged. */
    static ByteBuffer around(Compression compression, int count, byte[] body) {
        ByteBuffer batch = ByteBuffer.allocate(BatchHeader.SIZE + body.length);
        batch.putInt(BatchLayout.LENGTH, batch.capacity() - BatchLayout.LENGTH_COUNTS_FROM);
        batch.put(BatchLayout.MAGIC, BatchLayout.CURRENT_MAGIC);
        batch.putShort(BatchLayout.ATTRIBUTES, (short) compression.id());
        batch.putInt(BatchLayout.LAST_OFFSET_DELTA, count - 1).putInt(BatchLayout.RECORD_COUNT, count);
        batch.putLong(BatchLayout.PRODUCER_ID, -1).put(BatchHeader.SIZE, body);
        return batch.putInt(BatchLayout.CRC, BatchLayout.crcOf(batch, 0, batch.capacity()));
    }

    /** Returns a batch with these encoded records, compressed. */
    static ByteBuffer of(Compression compression, int count, byte[] records) {
        return around(compression, count, compress(compression, records));
    }

    static byte[] compress(Compression compression, byte[] plain) {
        if (compression == Compression.NONE) {
            return plain;
        }
        ByteSink sink = new ByteSink();
        Codec.of(compression).compress(plain, 0, plain.length, sink);
        return Arrays.copyOf(sink.bytes(), sink.size());
    }

    /** Returns the bytes after the header. */
    static byte[] body(ByteBuffer batch) {
        return Arrays.copyOfRange(RandomRecords.copy(batch), BatchHeader.SIZE, batch.remaining());
    }

    /** Returns a record without a key, whose value has zeros, and that ends with the given bytes. */
    static byte[] record(int offsetDelta, long timestampDelta, int valueBytes, byte[] headers) {
        byte[] body = join(varints(0, timestampDelta, offsetDelta, -1, valueBytes), new byte[valueBytes], headers);
        return join(varints(body.length), body);
    }

    static byte[] varints(long... values) {
        byte[] bytes = new byte[10 * values.length];
        int size = 0;
        for (long value : values) {
            size = Varints.write(bytes, size, value);
        }
        return Arrays.copyOf(bytes, size);
    }

    static byte[] join(byte[]... parts) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (byte[] part : parts) {
            all.writeBytes(part);
        }
        return all.toByteArray();
    }

    /** Validates a batch as a broker does on arrival. */
    static BatchValidator.Timestamps validate(ByteBuffer batch, DecodeLimits limits) {
        return BatchValidator.verifyRecords(batch, BatchValidator.verifyProduced(batch, Integer.MAX_VALUE), limits);
    }
}
