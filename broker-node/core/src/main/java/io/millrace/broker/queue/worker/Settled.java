package io.millrace.broker.queue.worker;

import io.millrace.error.Fault;
import io.millrace.replication.state.queue.QueueRecord;
import org.jspecify.annotations.Nullable;

/**
 * The result of a {@link Settling}.
 *
 * @param fault why the settlement is not valid; null: it is
 * @param already the message was settled in the same way before
 * @param record the current state; null: not known
 */
public record Settled(
        @Nullable Fault fault, boolean already, @Nullable QueueRecord record) {
    public static Settled failed(Fault fault) {
        return new Settled(fault, false, null);
    }
}
