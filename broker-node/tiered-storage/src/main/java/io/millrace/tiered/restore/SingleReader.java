package io.millrace.tiered.restore;

import io.millrace.error.ErrorCode;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.protocol.Faults;
import io.millrace.tiered.repository.Repositories;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/** Lets one caller at a time read a restore point, because that keeps its metadata and listings in memory. Thread safe. */
final class SingleReader {
    private final Semaphore permit = new Semaphore(1);

    /** Faults: OVERLOADED while another caller reads, and those of the object store. */
    <T> T run(Supplier<T> work) {
        if (!permit.tryAcquire()) {
            throw Faults.failed(
                    ErrorCode.OVERLOADED,
                    Repositories.RESOURCE,
                    "This broker is verifying another restore point. Try again.");
        }
        try {
            return work.get();
        } catch (ObjectStoreException e) {
            throw e.asFault();
        } finally {
            permit.release();
        }
    }
}
