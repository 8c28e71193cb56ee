package io.millrace.broker.produce;

import io.millrace.broker.produce.PlainRecords.Plain;
import io.millrace.record.RecordHeader;
import io.millrace.replication.state.Producer;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The hash that distinguishes the retry of a numbered request from other records with its number. It omits what the broker
 * may choose differently for a retry: the partition, and a timestamp that the client has not set. The hash is stored, so
 * the function must never change.
 */
final class RequestHash {
    private final CRC32C crc = new CRC32C();
    private final ByteBuffer number = ByteBuffer.allocate(Long.BYTES);

    private RequestHash() {}

    /** Returns the hash of a request's records for one partition. It is never {@link Producer.Content#NO_HASH}. */
    static int of(List<Plain> records) {
        RequestHash hash = new RequestHash();
        records.forEach(hash::add);
        int value = (int) hash.crc.getValue();
        return value == Producer.Content.NO_HASH ? 1 : value;
    }

    private void add(Plain record) {
        add(Objects.requireNonNullElse(record.timestampMillis(), -1L));
        add(record.key());
        add(record.value());
        add(record.headers().size());
        for (RecordHeader header : record.headers()) {
            add(header.key().getBytes(StandardCharsets.UTF_8));
            add(header.value());
        }
    }

    private void add(byte @Nullable [] bytes) {
        add(bytes == null ? -1 : bytes.length);
        if (bytes != null) {
            crc.update(bytes);
        }
    }

    private void add(long value) {
        crc.update(number.putLong(0, value).array());
    }
}
