package io.millrace.client.cluster;

import io.millrace.client.transport.ServerStream;
import io.millrace.client.transport.Unary;
import io.millrace.error.FaultException;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Calls any broker of the cluster. Thread safe.
 *
 * @param failures converts an error to the exception that the application receives
 */
public record UnaryCalls(ClusterView cluster, long timeoutNanos, Function<FaultException, RuntimeException> failures) {
    public UnaryCalls withTimeout(long nanos) {
        return new UnaryCalls(cluster, nanos, failures);
    }

    /** Returns the exception to throw for an error. */
    public RuntimeException failure(FaultException error) {
        return failures.apply(error);
    }

    public <Q, R> R call(Unary<Q, R> unary, Q request) {
        try {
            return cluster.rpc().call(unary, request, timeoutNanos);
        } catch (FaultException e) {
            throw failure(e);
        }
    }

    /** Calls a method that takes its time. Each attempt may last {@code attempt}, even if that exceeds the timeout. */
    public <Q, R> R await(Unary<Q, R> unary, Q request, Duration attempt) {
        try {
            return cluster.rpc().await(unary, request, timeoutNanos, attempt.toNanos());
        } catch (FaultException e) {
            throw failure(e);
        }
    }

    /** Passes on the responses of a stream. The timeout limits only the retries before the first of them. */
    public <Q, R> void stream(ServerStream<Q, R> stream, Q request, Consumer<R> each) {
        try {
            cluster.rpc().call(stream, request, timeoutNanos, each);
        } catch (FaultException e) {
            throw failure(e);
        }
    }
}
