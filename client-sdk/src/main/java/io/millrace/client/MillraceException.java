package io.millrace.client;

import io.millrace.error.Effect;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import org.jspecify.annotations.Nullable;

/**
 * The base class of the client's exceptions. Each subclass calls for a different way of recovering. {@link #code()}
 * returns the exact error, {@link #effect()} whether data was written, and {@link #isRetryable()} whether a retry may
 * succeed.
 */
public abstract sealed class MillraceException extends RuntimeException
        permits CancelledException,
                ConflictException,
                CorruptDataException,
                FencedException,
                IndeterminateException,
                InternalErrorException,
                InvalidRequestException,
                NotLeaderException,
                OffsetOutOfRangeException,
                ProducerSessionException,
                RetriableException,
                TransactionAbortedException {
    private static final long serialVersionUID = 1L;

    private final ErrorCode code;
    private final Effect effect;
    private final String resource;
    private final String reason;

    MillraceException(Fault fault, @Nullable Throwable cause) {
        super(text(fault), cause);
        this.code = fault.code();
        this.effect = fault.effect();
        this.resource = fault.resource();
        this.reason = reason(fault);
    }

    /** Returns the error code. */
    public ErrorCode code() {
        return code;
    }

    /** Returns whether the failed request was written. */
    public Effect effect() {
        return effect;
    }

    /** Returns the affected resource, such as {@code topic/flights/3}, or an empty string. */
    public String resource() {
        return resource;
    }

    /** Returns whether a retry may succeed. If the {@link #effect()} is unknown, a retry may write duplicates. */
    public boolean isRetryable() {
        return code.isRetryable();
    }

    /** Returns the message without the code and the resource. */
    String reason() {
        return reason;
    }

    private static String reason(Fault fault) {
        return fault.message().isEmpty() ? fault.code().meaning() : fault.message();
    }

    private static String text(Fault fault) {
        String about = fault.resource().isEmpty() ? "" : " " + fault.resource();
        return fault.code() + about + ": " + reason(fault);
    }
}
