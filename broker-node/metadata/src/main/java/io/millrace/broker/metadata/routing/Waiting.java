package io.millrace.broker.metadata.routing;

import io.millrace.common.Futures;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Waits for a shard's answer until a deadline, for calls that may block their thread. Every fault is thrown unchanged.
 */
public final class Waiting {
    private static final Logger LOG = LoggerFactory.getLogger(Waiting.class);
    /** The defects that were logged, by type and place. The size of the program bounds their number. */
    private static final Set<String> LOGGED = ConcurrentHashMap.newKeySet();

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
        if (cause instanceof FaultException exception) {
            return exception.fault();
        }
        logDefect(cause);
        return Fault.unknown(ErrorCode.INTERNAL, resource, "Unexpected error: " + cause);
    }

    /**
     * Logs a defect of the program or its installation once, because many protocols give the client only an error code.
     * Other exceptions, such as cancellations and timeouts, occur in normal operation.
     */
    private static void logDefect(Throwable cause) {
        boolean isDefect =
                cause instanceof Error || cause.getClass().getPackageName().equals("java.lang");
        if (isDefect
                && LOGGED.add(cause.getClass() + " "
                        + Arrays.stream(cause.getStackTrace()).findFirst())) {
            LOG.error(
                    cause instanceof UnsatisfiedLinkError
                            ? "Failed to load a native library. If the temporary directory is mounted with noexec, set -Djava.io.tmpdir in MILLRACE_JAVA_OPTS to another one."
                            : "A request failed unexpectedly. Further failures at the same place may not be logged.",
                    cause);
        }
    }
}
