package io.millrace.client;

import io.millrace.error.FaultException;
import io.millrace.member.PartitionId;
import io.millrace.record.BatchReader;
import io.millrace.record.InvalidBatchException;
import io.millrace.record.RecordHeader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A record that {@link Consumer#pollViews} has not copied. It is valid only during the call of the handler; afterwards its
 * methods throw {@link IllegalStateException}. <b>A buffer that is kept longer shows the bytes of other records.</b> To keep a
 * record, {@link #copy} it.
 */
public final class RecordView {
    private final PartitionId id;
    private final int leaderEpoch;
    private @Nullable BatchReader record;

    /** The defect that a method of this view has found in the record. */
    private @Nullable InvalidBatchException defect;

    /** Carries an exception of a handler to the caller of the poll, which would otherwise mistake it for its own. */
    static final class HandlerException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        final RuntimeException thrown;

        private HandlerException(RuntimeException thrown) {
            super(thrown);
            this.thrown = thrown;
        }
    }

    RecordView(PartitionId id, BatchReader record, int leaderEpoch) {
        this.id = id;
        this.record = record;
        this.leaderEpoch = leaderEpoch;
    }

    void passTo(java.util.function.Consumer<RecordView> handler) {
        try {
            handler.accept(this);
        } catch (InvalidBatchException | FaultException e) {
            throw e.equals(defect) ? e : new HandlerException(e);
        } finally {
            record = null;
        }
    }

    private BatchReader record() {
        if (record == null) {
            throw new IllegalStateException(
                    "the view has expired with its handler; call copy() there to keep the record");
        }
        return record;
    }

    /** Returns a part of the record that is decoded on demand. */
    private <T extends @Nullable Object> T decode(Function<BatchReader, T> part) {
        try {
            return part.apply(record());
        } catch (InvalidBatchException e) {
            defect = e;
            throw e;
        }
    }

    public int partition() {
        return id.partition();
    }

    public long offset() {
        return record().offset();
    }

    public long timestampMillis() {
        return record().timestamp();
    }

    /** Returns a new read-only buffer of the key, or null if there is none. */
    public @Nullable ByteBuffer key() {
        return this.<@Nullable ByteBuffer>decode(BatchReader::keyView);
    }

    /** Returns a new read-only buffer of the value, or null if there is none. */
    public @Nullable ByteBuffer value() {
        return this.<@Nullable ByteBuffer>decode(BatchReader::valueView);
    }

    /** Returns copies of the headers. */
    public List<Header> headers() {
        List<RecordHeader> headers = decode(BatchReader::headers);
        if (headers.isEmpty()) {
            return List.of();
        }
        List<Header> converted = new ArrayList<>(headers.size());
        headers.forEach(each -> converted.add(new Header(each.key(), each.value())));
        return converted;
    }

    /** Returns the record with arrays that the caller owns. */
    public ConsumerRecord copy() {
        return decode(at -> new ConsumerRecord(
                id.topic(), id.partition(), at.offset(), at.timestamp(), at.key(), at.value(), headers(), leaderEpoch));
    }
}
