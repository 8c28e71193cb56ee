package io.millrace.broker.queue.source;

/**
 * Tracks whether a log has more to read. A read that reached the end is valid for the moment at which it began. Records
 * that were appended since are notified, perhaps before the read returns. Used by one thread.
 */
public final class LogTail {
    private boolean isReading;
    private boolean isAtEnd;
    private boolean isMoved;

    /** Notes that the log has grown. */
    public void moved() {
        isMoved = true;
        isAtEnd = false;
    }

    public void begin() {
        isReading = true;
        isMoved = false;
    }

    /** @param isLast the read reached the end of the log */
    public void end(boolean isLast) {
        isReading = false;
        isAtEnd = isLast && !isMoved;
    }

    public boolean isReading() {
        return isReading;
    }

    /** Whether nothing is left to read until the log grows. */
    public boolean isAtEnd() {
        return isAtEnd;
    }
}
