package io.millrace.client;

import com.google.protobuf.ByteString;
import io.millrace.v1.CommitPart;
import io.millrace.v1.TransactionAck;
import io.millrace.v1.TransactionRecords;
import io.millrace.v1.WriteTransactionRequest;
import org.jspecify.annotations.Nullable;

/**
 * An open transaction. It commits when the code that received it returns, and aborts if that code throws. Not thread
 * safe.
 */
public final class Transaction {
    private static final int BUFFER_BYTES = 1 << 20;
    /** Counted for each record and header, since the broker also limits the number of objects in a request. */
    private static final int OVERHEAD_BYTES = 64;

    private final TransactionSession session;
    private final Interceptors interceptors;
    private WriteTransactionRequest.Builder buffer = WriteTransactionRequest.newBuilder();
    private long bufferedBytes;
    private boolean isEmpty = true;
    private boolean isOver;
    private @Nullable MillraceException failure;

    Transaction(TransactionSession session, Interceptors interceptors) {
        this.session = session;
        this.interceptors = interceptors;
    }

    /**
     * Adds a record for any topic. Records are buffered, and sent when 1 MiB is reached or at the commit. The arrays
     * are copied, so they can be reused. A record must be smaller than 4 MiB.
     *
     * @throws MillraceException if the transaction has failed; it cannot commit, even if the exception is caught
     */
    public void send(ProducerRecord record) {
        ProducerRecord sent = interceptors.onSend(record);
        TransactionRecords one = TransactionRecords.newBuilder()
                .setTopic(sent.topic())
                .addRecords(AtomicWrites.message(sent, ByteString::copyFrom))
                .build();
        reserve(one.getSerializedSize() + (long) OVERHEAD_BYTES * sent.headers().size())
                .addRecords(one);
    }

    /** Sends the buffered records now. This starts the timeout; readers see the records only after the commit. */
    public void flush() {
        requireOpen();
        if (bufferedBytes > 0) {
            write(false);
        }
    }

    void ack(TransactionAck ack) {
        reserve(ack.getSerializedSize()).addAcks(ack);
    }

    void commitPosition(String group, CommitPart position) {
        reserve(position.getSerializedSize()).setGroup(group).addPositions(position);
    }

    void commit() {
        requireOpen();
        if (!isEmpty) {
            write(true);
        }
    }

    void end() {
        isOver = true;
    }

    private WriteTransactionRequest.Builder reserve(long bytes) {
        requireOpen();
        if (bufferedBytes + bytes > BUFFER_BYTES) {
            flush();
        }
        bufferedBytes += bytes + OVERHEAD_BYTES;
        isEmpty = false;
        return buffer;
    }

    private void requireOpen() {
        if (isOver) {
            throw new IllegalStateException("the transaction has ended");
        }
        if (failure != null) {
            throw failure;
        }
    }

    private void write(boolean commits) {
        try {
            session.write(buffer.setCommit(commits));
        } catch (MillraceException e) {
            failure = e;
            throw e;
        }
        buffer = WriteTransactionRequest.newBuilder();
        bufferedBytes = 0;
    }
}
