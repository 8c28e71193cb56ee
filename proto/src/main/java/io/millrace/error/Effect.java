package io.millrace.error;

/** Whether a failed request was written. */
public enum Effect {
    /** Nothing was written, and nothing will be written. */
    NOT_WRITTEN,
    /** The request was written. */
    WRITTEN,
    /**
     * The request may have been written, or may still be written. A retry is safe only if the request is idempotent.
     */
    UNKNOWN
}
