package io.millrace.broker.queue.source;

import io.millrace.broker.admission.Grant;

/** The result of a read, and the memory that its records take. Closing releases that. */
public record Loaded<T>(T value, Grant grant) implements AutoCloseable {
    @Override
    public void close() {
        grant.close();
    }
}
