package io.millrace.client;

import io.millrace.error.Fault;
import org.jspecify.annotations.Nullable;

/**
 * A conditional write failed because another client appended to the partition first. Nothing was written. Read the new
 * records before retrying.
 */
public final class ConflictException extends MillraceException {
    private static final long serialVersionUID = 1L;

    private final long end;

    ConflictException(Fault fault, @Nullable Throwable cause) {
        super(fault, cause);
        this.end = fault.detail() instanceof Fault.OffsetRange range ? range.logEnd() : -1;
    }

    /** Returns the actual log end offset, or -1 if unknown. */
    public long end() {
        return end;
    }
}
