package io.millrace.broker.metadata.routing;

import io.millrace.common.Faults;
import io.millrace.common.Futures;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;

/**
 * Waits for a shard's answer until a deadline, for calls that may block their thread. Every fault is thrown unchanged.
 */
public final class Waiting {
    private Waiting() {}

    public static <T> T await(CompletableFuture<T> future, String resource, long deadlineNanos, LongSupplier nanos) {
        try {
            return future.get(Math.max(0, deadlineNanos - nanos.getAsLong()), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            throw new FaultException(faultOf(e.getCause() == null ? e : e.getCause(), resource), e);
        } catch (TimeoutException e) {
            throw Faults.unknown(
                    ErrorCode.DEADLINE_EXCEEDED,
                    resource,
                    "Timed out waiting for the response; the change may have been applied.",
                    e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw Faults.unknown(ErrorCode.UNKNOWN_OUTCOME, resource, "Interrupted while waiting for the response.", e);
        }
    }

    /** Returns the fault that a future failed with. Any other failure is a bug of ours, reported as INTERNAL. */
    public static Fault faultOf(Throwable failure, String resource) {
        Throwable cause = Futures.unwrap(failure);
        return cause instanceof FaultException exception
                ? exception.fault()
                : Fault.unknown(ErrorCode.INTERNAL, resource, "Unexpected error: " + cause);
    }
}
