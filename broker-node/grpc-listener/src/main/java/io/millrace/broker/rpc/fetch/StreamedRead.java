package io.millrace.broker.rpc.fetch;

import io.millrace.v1.FetchResponse;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * What a {@link SubscribeStream} reads and sends. Used by one thread at a time.
 *
 * @param <R> the type of the responses
 */
interface StreamedRead<R> {
    /** Returns the decoder of the batches that were read. */
    RecordMessages messages();

    /** Returns the next response, as {@link RecordMessages#next} does. */
    @Nullable
    R response(LongPredicate mayHold);

    /** Whether the call ends, once there is no further response. */
    boolean isDone();

    /** Returns a fetch to start, or null if there is none now. Throws the fault that has ended the read. */
    @Nullable
    SliceFetch next(int maxBytes, int maxWaitMillis);

    /** Takes an answer, when no earlier batches are left. False: it has only temporary errors; retry after a pause. */
    boolean take(SliceFetch fetch, FetchResponse answer);

    /** Notes that the answer of a fetch was discarded. */
    void repeat(SliceFetch fetch);

    /** Returns the number of partitions whose state is kept. */
    int partitionCount();

    /** Whether more records are known to be readable. {@link #next} is then also called while batches are left. */
    default boolean hasBacklog() {
        return false;
    }

    /** Whether each response causes a commit, so that a backlog is sent in larger ones. */
    default boolean isCommitted() {
        return false;
    }

    /** Returns how often {@link #response} is called while a fetch waits; 0: never. */
    default long tickMillis() {
        return 0;
    }

    /** Called once, before all other methods. Any thread may run {@code wake}, after which {@link #update} is called. */
    default void open(Runnable wake) {}

    /**
     * Does the work that must not wait for a slow client. Returns whether there are new partitions, so that the unsent
     * batches are to be discarded.
     */
    default boolean update() {
        return false;
    }

    /** Whether {@link #next} may be called now. */
    default boolean wantsFetch() {
        return true;
    }

    /** Called when the call has ended, for whatever reason. */
    default void close() {}
}
