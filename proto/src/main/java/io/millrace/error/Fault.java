package io.millrace.error;

import org.jspecify.annotations.Nullable;

/**
 * An error as a value: the plain form of {@code millrace.v1.ErrorDetail}. Immutable.
 *
 * @param code the error code
 * @param message a description of the error and how to resolve it
 * @param resource the affected resource, such as {@code topic/flights/3}; empty if there is no specific one
 * @param effect whether something was written
 * @param detail additional data, for the error codes that have any
 */
public record Fault(
        ErrorCode code,
        String message,
        String resource,
        Effect effect,
        @Nullable Detail detail) {

    /** Returns a fault that occurred before anything was proposed: nothing was written. */
    public static Fault of(ErrorCode code, String resource, String message) {
        return new Fault(code, message, resource, Effect.NOT_WRITTEN, null);
    }

    public static Fault of(ErrorCode code, String resource, String message, Detail detail) {
        return new Fault(code, message, resource, Effect.NOT_WRITTEN, detail);
    }

    /** Returns a fault that occurred after the proposal: the request may have been written. */
    public static Fault unknown(ErrorCode code, String resource, String message) {
        return new Fault(code, message, resource, Effect.UNKNOWN, null);
    }

    public FaultException asException() {
        return new FaultException(this);
    }

    /**
     * Returns whether an offset is out of range because the partition ends before it. A reader that has reached that
     * offset by reading knows that this broker was the leader once, and has not yet learned of the new leader.
     */
    public boolean endsBefore(long offset) {
        return code == ErrorCode.OFFSET_OUT_OF_RANGE && detail instanceof OffsetRange range && range.logEnd() < offset;
    }

    /** Returns whether the record at this offset has expired. */
    public boolean startsAfter(long offset) {
        return detail instanceof OffsetRange range && range.logStart() > offset && !isTruncationAt(offset);
    }

    /** Returns whether the log has lost the records before this offset, so that new records can have their offsets. */
    public boolean isTruncationAt(long offset) {
        return detail instanceof OffsetRange range && range.lostFrom() < range.lostTo() && range.lostTo() == offset;
    }

    /**
     * Returns whether the broker's log ends before an offset that a broker has shown to exist, without a truncation. That
     * broker was the leader until recently, so a retry can succeed.
     */
    public boolean isOldNews(long offset, long knownEnd) {
        return endsBefore(offset) && !isTruncationAt(offset) && offset <= knownEnd;
    }

    /** Additional data of an error. */
    public sealed interface Detail permits LimitHit, OffsetRange, Owner, CorruptRange, Leader {}

    /** A limit was exceeded. {@code name} includes the unit, such as {@code max.batch.bytes}. */
    public record LimitHit(String name, long limit, long actual) implements Detail {}

    /**
     * Offsets {@code [logStart, logEnd)} are readable. The reader has lost {@code [lostFrom, lostTo)}, which may be
     * empty.
     */
    public record OffsetRange(long logStart, long logEnd, long lostFrom, long lostTo) implements Detail {}

    /** The current owner. {@code owner} is a member id in hex, or empty. */
    public record Owner(long epoch, String owner) implements Detail {}

    /** Offsets {@code [from, to)} cannot be read; a reader may resume at {@code to}. */
    public record CorruptRange(long from, long to) implements Detail {}

    /** The broker to send the request to instead. */
    public record Leader(String host, int port) implements Detail {}
}
