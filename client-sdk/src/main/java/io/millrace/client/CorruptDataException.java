package io.millrace.client;

import io.millrace.error.Fault;
import org.jspecify.annotations.Nullable;

/**
 * Stored records failed their checksum. The consumer keeps its position; call {@code seek(partition, resumeAt())} to
 * skip the corrupt records.
 */
public final class CorruptDataException extends MillraceException {
    private static final long serialVersionUID = 1L;

    private final long corruptFrom;
    private final long corruptTo;

    CorruptDataException(Fault fault, @Nullable Throwable cause) {
        super(fault, cause);
        Fault.CorruptRange range =
                fault.detail() instanceof Fault.CorruptRange given ? given : new Fault.CorruptRange(-1, -1);
        this.corruptFrom = range.from();
        this.corruptTo = range.to();
    }

    /** Returns the start of the unreadable range {@code [corruptFrom, resumeAt)}, or -1 if unknown. */
    public long corruptFrom() {
        return corruptFrom;
    }

    /** Returns the offset at which reading can resume. */
    public long resumeAt() {
        return corruptTo;
    }
}
