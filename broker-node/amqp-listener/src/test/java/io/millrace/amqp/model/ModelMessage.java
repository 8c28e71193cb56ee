package io.millrace.amqp.model;

import io.millrace.record.LogRecord;
import io.millrace.record.ReservedHeaders;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A message of the reference: what the log has committed about it, and what clients have seen of it. */
final class ModelMessage {
    static final long NEVER = Long.MAX_VALUE;

    /** The order of delivery: one FIFO for each priority. */
    static final Comparator<ModelMessage> QUEUE_ORDER =
            Comparator.<ModelMessage>comparingInt(one -> -one.priority).thenComparingLong(one -> one.offset);

    enum State {
        READY,
        LEASED,
        ACKED,
        PURGED,
        /** A limit or a time to live has removed it. */
        DROPPED,
        /** It waits in the queue for its dead-letter exchange. */
        DEAD,
        DEAD_LETTERED
    }

    final long offset;
    final int priority;
    final int bytes;
    final @Nullable String key;
    final long publishedMillis;

    /** The time to live that the message stores. */
    final long ownTtlMillis;

    /** The shortest time to live that may apply. A message keeps the one with which it was delivered. */
    long ttlMillis;

    State state = State.READY;
    int attempt;

    /** The last attempt that reached a client. */
    int deliveredAttempt;

    /** When the leader certainly knew that it is ready. */
    long knownNanos = NEVER;

    /** How many further lease commands the leader may have prepared before its return. */
    int racingLeases;

    /** When the leader first submitted its current or next lease. */
    long chosenNanos = NEVER;

    /** When its last lease was committed. */
    long leasedNanos;

    /** The time before which its lease must not be taken from the holder. */
    long safeUntilNanos;

    /** Who received the current lease. */
    @Nullable
    ModelConsumer receiver;

    /** The receiver, until its client settles the message or is gone. */
    @Nullable
    ModelConsumer holder;

    /** Whether the entry that appended it has also leased it. It counts as ready until that lease is used. */
    boolean hasAppendLease;

    boolean isAckedByClient;
    boolean isRejectedByClient;
    boolean isBeingDropped;

    /** Whether a delivery may have been lost on its way. */
    boolean mayBeFlagged;

    /** Whether a purge may discard it later, because it was or seemed to be leased at that time. */
    boolean mayBePurged;

    ModelMessage(LogRecord record) {
        byte[] keyBytes = record.key();
        this.offset = record.offset();
        this.publishedMillis = record.timestamp();
        this.ownTtlMillis = ReservedHeaders.expiryMillis(0, record.headers());
        this.ttlMillis = ownTtlMillis;
        this.key = keyBytes == null ? null : new String(keyBytes, StandardCharsets.UTF_8);
        this.bytes = Objects.requireNonNull(record.value()).length;
        this.priority = Byte.toUnsignedInt(record.value()[0]);
    }

    boolean isOpen() {
        return state == State.READY || state == State.LEASED;
    }

    boolean sharesKey(ModelMessage other) {
        return key != null && key.equals(other.key);
    }

    void endLease(State next) {
        state = next;
        hasAppendLease = false;
        receiver = null;
        holder = null;
        knownNanos = NEVER;
        chosenNanos = NEVER;
    }

    @Override
    public String toString() {
        return "message " + offset + (priority > 0 ? " of priority " + priority : "")
                + (key != null ? " with key " + key : "");
    }
}
