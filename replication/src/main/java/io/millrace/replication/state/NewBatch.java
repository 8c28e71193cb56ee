package io.millrace.replication.state;

import io.millrace.record.BatchHeader;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A verified record batch that is to be appended, and its conditions.
 *
 * @param bytes the batch, magic 2, from position to limit; must not change until it is appended or refused
 * @param expectedEnd the log end that the partition must have; {@link #ANY_END}: any
 * @param ids message ids: records whose ids were stored before are removed; null: ids are not checked
 * @param anyFirstSequence whether an unknown producer may begin at another sequence than 0
 * @param transaction which its coordinator has confirmed; null: the batch is not transactional
 */
public record NewBatch(
        PartitionId partition,
        BatchHeader header,
        ByteBuffer bytes,
        long expectedEnd,
        @Nullable MessageIds ids,
        boolean anyFirstSequence,
        @Nullable TransactionTag transaction) {
    public static final long ANY_END = -1;

    /** @throws IllegalArgumentException if the buffer contains anything but one batch */
    public NewBatch(
            PartitionId partition,
            ByteBuffer bytes,
            long expectedEnd,
            @Nullable MessageIds ids,
            boolean anyFirstSequence) {
        this(partition, BatchHeader.read(bytes, bytes.position()), bytes, expectedEnd, ids, anyFirstSequence, null);
        if (header.sizeInBytes() != bytes.remaining()) {
            throw new IllegalArgumentException("the batch has " + header.sizeInBytes()
                    + " bytes according to its header, but its buffer has " + bytes.remaining());
        }
    }

    public NewBatch(PartitionId partition, ByteBuffer bytes, long expectedEnd) {
        this(partition, bytes, expectedEnd, null, false);
    }

    /** Returns the batch with other message ids; null: none. */
    public NewBatch with(@Nullable MessageIds next) {
        return new NewBatch(partition, header, bytes, expectedEnd, next, anyFirstSequence, transaction);
    }

    public NewBatch in(TransactionTag owner) {
        return new NewBatch(partition, header, bytes, expectedEnd, ids, anyFirstSequence, owner);
    }
}
