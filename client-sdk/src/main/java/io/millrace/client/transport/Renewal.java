package io.millrace.client.transport;

import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a broker's refusal of the credentials is final. If they were valid before, new ones may be about to
 * replace them, so streams retry for a limited time. Thread safe.
 */
final class Renewal {
    private final AtomicBoolean wasAccepted;
    private final long waitNanos;
    private final LongSupplier nanos;
    private volatile @Nullable Long refusedSinceNanos;

    /** @param wasAccepted shared by all connections of a client */
    Renewal(AtomicBoolean wasAccepted, long waitNanos, LongSupplier nanos) {
        this.wasAccepted = wasAccepted;
        this.waitNanos = waitNanos;
        this.nanos = nanos;
    }

    void accepted() {
        if (refusedSinceNanos != null || !wasAccepted.get()) {
            refusedSinceNanos = null;
            wasAccepted.set(true);
        }
    }

    /** Returns a retriable fault in place of a refusal that is not final yet, and any other fault unchanged. */
    Fault unlessRenewing(Fault fault) {
        if (fault.code() != ErrorCode.UNAUTHENTICATED || !wasAccepted.get()) {
            return fault;
        }
        long now = nanos.getAsLong();
        Long since = refusedSinceNanos;
        if (since == null) {
            since = now;
            refusedSinceNanos = now;
        }
        return now - since >= waitNanos
                ? fault
                : Fault.of(
                        ErrorCode.SHARD_UNAVAILABLE,
                        fault.resource(),
                        "waiting for a new token or certificate, because the broker refused the present one: "
                                + fault.message());
    }
}
