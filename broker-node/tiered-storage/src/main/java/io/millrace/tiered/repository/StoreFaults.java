package io.millrace.tiered.repository;

import com.google.common.base.Throwables;
import io.millrace.common.Futures;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.protocol.Faults;
import io.millrace.storage.StorageException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Converts the failures of work with the object store to faults. */
public final class StoreFaults {
    private static final Logger LOG = LoggerFactory.getLogger(StoreFaults.class);

    private StoreFaults() {}

    /** An unexpected failure is logged, and becomes INTERNAL. */
    public static Fault of(Throwable failure) {
        Throwable cause = failure instanceof ExecutionException && failure.getCause() != null
                ? failure.getCause()
                : Futures.unwrap(failure);
        if (cause instanceof RejectedExecutionException) {
            return stopping().fault();
        }
        if (cause instanceof FaultException e) {
            return e.fault();
        }
        if (cause instanceof ObjectStoreException e) {
            return e.asFault().fault();
        }
        if (cause instanceof StorageException) {
            // The replica is damaged, or was closed during the upload. The next backup tries again.
            return Fault.of(
                    ErrorCode.SHARD_UNAVAILABLE, Repositories.RESOURCE, "Cannot read a shard: " + cause.getMessage());
        }
        LOG.error("Unexpected failure in a backup", cause);
        return Fault.of(ErrorCode.INTERNAL, Repositories.RESOURCE, "Unexpected failure: " + cause);
    }

    /** Returns the fault of work that has failed on another broker because the store {@linkplain #isFull is full}. */
    public static FaultException full(String message) {
        return Faults.failed(
                ErrorCode.SHARD_UNAVAILABLE,
                Repositories.RESOURCE,
                message,
                new ObjectStoreException(ObjectStoreException.Kind.FULL, message));
    }

    /** Whether the store has refused a write because it is full. */
    public static boolean isFull(Throwable failure) {
        return Throwables.getCausalChain(failure).stream()
                .anyMatch(
                        cause -> cause instanceof ObjectStoreException e && e.kind() == ObjectStoreException.Kind.FULL);
    }

    /** Returns the fault of work that ends because the broker stops. */
    public static FaultException stopping() {
        return Fault.of(ErrorCode.STOPPING, Repositories.RESOURCE, "The broker is stopping.")
                .asException();
    }
}
