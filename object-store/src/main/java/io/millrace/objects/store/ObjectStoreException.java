package io.millrace.objects.store;

import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import org.jspecify.annotations.Nullable;

/** A request to the object store has failed, or an object is unusable. The message is meant for an operator. */
public final class ObjectStoreException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Only MISSING and DAMAGED mean that data is lost. */
    public enum Kind {
        /** The store did not answer, or reported an error of its own. */
        UNAVAILABLE(ErrorCode.SHARD_UNAVAILABLE),
        /** The credentials are missing or wrong, or lack a permission. */
        DENIED(ErrorCode.SHARD_UNAVAILABLE),
        /** The store has no space left, or has reached a quota. */
        FULL(ErrorCode.SHARD_UNAVAILABLE),
        /** The bucket, the directory or the repository does not exist. */
        NO_STORE(ErrorCode.SHARD_UNAVAILABLE),
        /** The object does not exist. */
        MISSING(ErrorCode.CORRUPT),
        /** The object is truncated, or fails its checksum. */
        DAMAGED(ErrorCode.CORRUPT),
        /** A newer release wrote the object. */
        NEWER_FORMAT(ErrorCode.NEWER_FORMAT);

        private final ErrorCode code;

        Kind(ErrorCode code) {
            this.code = code;
        }
    }

    private final Kind kind;

    public ObjectStoreException(Kind kind, String message) {
        this(kind, message, null);
    }

    public ObjectStoreException(Kind kind, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.kind = kind;
    }

    public static ObjectStoreException missing(String key) {
        return new ObjectStoreException(Kind.MISSING, "Object " + key + " does not exist in the object store");
    }

    public static ObjectStoreException damaged(String key, String reason) {
        return new ObjectStoreException(Kind.DAMAGED, "Object " + key + " is damaged: " + reason);
    }

    public static ObjectStoreException truncated(String key, long end) {
        return damaged(key, "it has fewer than " + end + " bytes");
    }

    public static ObjectStoreException tooLarge(String key, int maxBytes) {
        return damaged(key, "it has more than " + maxBytes + " bytes");
    }

    /** Returns the reason for a failure of kind FULL, which includes the store's own error. */
    public static String fullReason(String error) {
        return "the object store is full (" + error + "). Add space or raise its quota, or delete the older restore"
                + " points with: millrace backup prune";
    }

    public Kind kind() {
        return kind;
    }

    /** Returns whether the object is missing or damaged, as opposed to unreachable. */
    public boolean isLoss() {
        return kind.code == ErrorCode.CORRUPT;
    }

    /** Returns the error for a client: CORRUPT for a loss, NEWER_FORMAT, or else the retriable SHARD_UNAVAILABLE. */
    public FaultException asFault() {
        return new FaultException(Fault.of(kind.code, "object-store", String.valueOf(getMessage())), this);
    }
}
