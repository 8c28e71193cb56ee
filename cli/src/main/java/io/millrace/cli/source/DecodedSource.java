package io.millrace.cli.source;

import io.millrace.client.ConsumerRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Decodes and filters the records of a source. They can grow a lot, so it may return one poll in several parts. */
public record DecodedSource(RecordSource source, Decoding decoding, Predicate<ConsumerRecord> isWanted)
        implements RecordSource {
    private static final int POLL_BYTES = 4 << 20;

    @Override
    public List<ConsumerRecord> poll(Duration timeout) {
        if (!decoding.hasNext()) {
            source.poll(timeout).forEach(decoding::add);
        }
        List<ConsumerRecord> records = new ArrayList<>();
        long bytes = 0;
        while (decoding.hasNext() && bytes < POLL_BYTES) {
            ConsumerRecord record = decoding.nextIf(isWanted).orElse(null);
            if (record != null) {
                records.add(record);
                bytes += length(record.key()) + length(record.value());
            }
        }
        return records;
    }

    private static long length(byte @Nullable [] bytes) {
        return bytes == null ? 0 : bytes.length;
    }

    @Override
    public boolean isAtEnd() {
        return !hasPending() && source.isAtEnd();
    }

    @Override
    public boolean hasPending() {
        return decoding.hasNext();
    }

    @Override
    public void finish() {
        source.finish();
    }
}
