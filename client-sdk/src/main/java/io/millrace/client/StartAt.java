package io.millrace.client;

import java.time.Instant;

/** Where to start reading in a partition. */
public sealed interface StartAt {

    static StartAt start() {
        return new Start();
    }

    static StartAt end() {
        return new End();
    }

    static StartAt offset(long offset) {
        return new Offset(offset);
    }

    /** The first record whose timestamp is at or after this instant. */
    static StartAt time(Instant instant) {
        return new Time(instant);
    }

    /** The log start: the first readable record. */
    record Start() implements StartAt {}

    /** The log end: the offset after the last readable record. */
    record End() implements StartAt {}

    /** The record with this offset. */
    record Offset(long offset) implements StartAt {
        public Offset {
            if (offset < 0) {
                throw new IllegalArgumentException("offset must be 0 or more, not " + offset);
            }
        }
    }

    /** The first record with a timestamp at or after the instant (to the millisecond), or else the log end. */
    record Time(Instant instant) implements StartAt {}
}
