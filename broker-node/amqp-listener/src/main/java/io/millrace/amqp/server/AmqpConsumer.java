package io.millrace.amqp.server;

import io.millrace.amqp.consume.QueueWorker;
import io.millrace.amqp.consume.QueueWorker.Arrived;
import io.millrace.amqp.state.Quota;
import io.millrace.amqp.state.ReadAhead;
import org.jspecify.annotations.Nullable;

/** A consumer, or the reader of a channel that gets single messages. Used on the event loop. */
final class AmqpConsumer {
    /** The number of messages on their way to a consumer without a limit of its own. */
    private static final int MESSAGES_ON_THE_WAY = 1_000;

    /** The size of the messages on their way to a consumer, beyond which no further one is sent. */
    private static final int BYTES_ON_THE_WAY = 256 << 10;

    private static final int CREDIT_MESSAGES = MESSAGES_ON_THE_WAY / 4;
    private static final int CREDIT_BYTES = BYTES_ON_THE_WAY / 4;

    private final String tag;
    private final QueueWorker worker;
    private final boolean isAcked;
    private final int ackWindow;
    private final Quota.Share unacked;
    private @Nullable ReadAhead<Arrived> ahead;
    private int held;
    private int unwritten;
    private int writtenMessages;
    private long writtenBytes;
    private boolean isOver;
    private boolean isQuiet;
    private boolean isWatched;

    /**
     * @param isAcked whether the client acks its messages
     * @param prefetch the number of messages that the client takes without an ack; 0: unlimited
     * @param ackWindow see {@link ReadAhead}
     * @param unacked is charged with the messages that the client has to settle
     */
    AmqpConsumer(String tag, QueueWorker worker, boolean isAcked, int prefetch, int ackWindow, Quota.Share unacked) {
        this.tag = tag;
        this.worker = worker;
        this.isAcked = isAcked;
        this.ackWindow = ackWindow;
        this.unacked = unacked;
        this.ahead = isAcked && prefetch > 0 ? new ReadAhead<>(prefetch, ackWindow, 0) : null;
    }

    /** Begins to count the messages of a consumer without a prefetch. Returns false if that is not necessary. */
    boolean count() {
        if (!isAcked || ahead != null) {
            return false;
        }
        ahead = new ReadAhead<>(Integer.MAX_VALUE, ackWindow, held);
        return true;
    }

    String tag() {
        return tag;
    }

    QueueWorker worker() {
        return worker;
    }

    boolean isAcked() {
        return isAcked;
    }

    /** Returns the messages of a consumer with a prefetch; null: it has none. */
    @Nullable
    ReadAhead<Arrived> ahead() {
        return ahead;
    }

    /**
     * Notes that messages have left for the client or returned to the queue, and gives the queue their credit back: not
     * for each message, since that costs a message between brokers and a turn of the queue.
     */
    void written(int messages, long bytes) {
        withhold(messages, bytes);
        if (writtenMessages >= CREDIT_MESSAGES || writtenBytes >= CREDIT_BYTES) {
            worker.credit(writtenMessages, writtenBytes);
            writtenMessages = 0;
            writtenBytes = 0;
        }
    }

    /** As {@link #written}, but keeps the credit until that is called. */
    void withhold(int messages, long bytes) {
        writtenMessages += ahead == null ? messages : 0;
        writtenBytes += bytes;
    }

    /** Gives the queue its first credit, or the first one after a drain. */
    void begin() {
        writtenMessages = 0;
        writtenBytes = 0;
        worker.credit(ahead == null ? MESSAGES_ON_THE_WAY : 0, BYTES_ON_THE_WAY);
    }

    boolean isOver() {
        return isOver;
    }

    /** Changes the number of messages that the client has to settle. */
    void hold(int more) {
        held += more;
        unacked.change((long) more * Quotas.UNACKED_BYTES);
    }

    /** Changes the number of messages without acks that wait for room in the socket. */
    void write(int more) {
        unwritten += more;
    }

    /** Notes that the client has no messages to settle any more. */
    void holdNone() {
        hold(-held);
    }

    /** Whether no message is with the client, or in its socket. */
    boolean isEmpty() {
        return held == 0 && unwritten == 0;
    }

    /** Ends the consumer: no further message is sent to it. */
    void cancel() {
        isOver = true;
    }

    /** Whether the session can end. */
    boolean isFinished() {
        return isOver && isEmpty();
    }

    /** The client does not want a reply to its cancel. */
    void quiet() {
        isQuiet = true;
    }

    boolean isQuiet() {
        return isQuiet;
    }

    /** Sets whether a timer watches the messages that wait. Returns whether that is a change. */
    boolean watch(boolean wanted) {
        boolean isChange = isWatched != wanted;
        isWatched = wanted;
        return isChange;
    }
}
