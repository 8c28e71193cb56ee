package io.millrace.cli.source;

import io.millrace.client.ConsumerRecord;
import java.time.Duration;
import java.util.List;

/** Supplies the records that a command prints. For one thread. */
public interface RecordSource {
    /** Returns the next records. The caller has written and flushed all earlier ones. */
    List<ConsumerRecord> poll(Duration timeout);

    /** Returns whether all records were returned. */
    default boolean isAtEnd() {
        return false;
    }

    /** Returns whether records were read that further polls must return before {@link #finish}. */
    default boolean hasPending() {
        return false;
    }

    /** Stores the position after the last poll, whose records the caller has written and flushed. */
    default void finish() {}
}
