package io.millrace.client.consume;

import io.millrace.time.Backoff;

/** Settings of a {@link FetchSession}; the client's ConsumerConfig explains each one. */
public record FetchSettings(
        long prefetchBytes,
        int fetchBytes,
        int partitionFetchBytes,
        int minBytes,
        long maxWaitNanos,
        long requestNanos,
        boolean readCommitted,
        OutOfRange outOfRange,
        long troubleNanos,
        Backoff backoff,
        String rack) {

    /** Where reading resumes when the position cannot be read. */
    public enum OutOfRange {
        FAIL,
        START,
        END
    }
}
