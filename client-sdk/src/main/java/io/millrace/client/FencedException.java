package io.millrace.client;

import io.millrace.error.Fault;
import org.jspecify.annotations.Nullable;

/**
 * This client was fenced: another consumer has claimed the partition, or a newer instance of the producer has started.
 * Stop using the partition or producer.
 */
public final class FencedException extends MillraceException {
    private static final long serialVersionUID = 1L;

    private final long ownerEpoch;
    private final String owner;

    FencedException(Fault fault, @Nullable Throwable cause) {
        super(fault, cause);
        Fault.Owner known = fault.detail() instanceof Fault.Owner given ? given : new Fault.Owner(-1, "");
        this.ownerEpoch = known.epoch();
        this.owner = known.owner();
    }

    /** Returns the epoch of the current owner, or -1 if unknown. */
    public long ownerEpoch() {
        return ownerEpoch;
    }

    /** Returns the current owner's member id in hexadecimal, or an empty string if unknown. */
    public String owner() {
        return owner;
    }
}
