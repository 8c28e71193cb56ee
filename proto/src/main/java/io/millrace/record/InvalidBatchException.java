package io.millrace.record;

import io.millrace.error.ErrorCode;

/** Thrown for bytes that are not a valid record batch. {@link #code()} returns the kind of error. */
public final class InvalidBatchException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final ErrorCode code;
    private boolean isOfHeaders;

    public InvalidBatchException(ErrorCode code, String message) {
        super(message);
        this.code = code;
    }

    public InvalidBatchException(ErrorCode code, String message, Throwable cause) {
        super(message, cause);
        this.code = code;
    }

    /** Whether the batch exceeds a limit that compression or its size causes. */
    public boolean expandsTooFar() {
        return code == ErrorCode.BATCH_EXPANDS_TOO_FAR && !isOfHeaders;
    }

    /** The code is that of the other limits, so that producers retry the other records of the batch. */
    static InvalidBatchException tooManyHeaders(int count) {
        InvalidBatchException refusal = new InvalidBatchException(
                ErrorCode.BATCH_EXPANDS_TOO_FAR,
                "A record has " + count + " headers; the limit is " + DecodeLimits.MAX_HEADERS
                        + ". Send it with fewer headers.");
        refusal.isOfHeaders = true;
        return refusal;
    }

    public ErrorCode code() {
        return code;
    }
}
