package io.millrace.client.transport;

import io.grpc.MethodDescriptor;
import io.millrace.error.Effect;

/**
 * A call with one request and one response. Immutable.
 *
 * @param <Q> type of the request
 * @param <R> type of the response
 */
public record Unary<Q, R>(MethodDescriptor<Q, R> method) {
    public static <Q, R> Unary<Q, R> of(MethodDescriptor<Q, R> method) {
        return new Unary<>(method);
    }

    /** Returns whether the call is retried after a lost response, as its {@code idempotency_level} declares. */
    public boolean isRepeatable() {
        return method.isIdempotent();
    }

    /** Returns the effect that a lost response implies. */
    Effect whenUnknown() {
        return isRepeatable() ? Effect.NOT_WRITTEN : Effect.UNKNOWN;
    }

    @Override
    public String toString() {
        return method.getBareMethodName();
    }
}
