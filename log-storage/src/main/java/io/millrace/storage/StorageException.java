package io.millrace.storage;

/** A failed storage operation. The caller decides by {@link #kind()} how to react. */
public final class StorageException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** The kind of failure. */
    public enum Kind {
        /**
         * The operating system rejected an operation, or the operation failed. A failed write or force is never
         * repeated.
         */
        IO,
        /** No space left. */
        FULL,
        /** The bytes read differ from the bytes written: checksum, magic or length is wrong. */
        CORRUPT,
        /** A newer release with a newer format wrote the data. */
        NEWER_FORMAT,
        /** The file of the extent was deleted. */
        GONE,
        /** The store is closed, or has failed before. */
        CLOSED
    }

    private final Kind kind;

    public StorageException(Kind kind, String message) {
        super(message);
        this.kind = kind;
    }

    public StorageException(Kind kind, String message, Throwable cause) {
        super(message, cause);
        this.kind = kind;
    }

    /**
     * Maps an I/O error to an exception: FULL if there is no space left, else IO. A StorageException is returned
     * unchanged.
     */
    public static StorageException of(String what, Throwable cause) {
        if (cause instanceof StorageException known) {
            return known;
        }
        Kind kind = SystemMessages.isNoSpace(cause.getMessage()) ? Kind.FULL : Kind.IO;
        return new StorageException(kind, what + ": " + cause, cause);
    }

    /** Returns whether a read that failed in this way has met damage, and not a deleted or closed file. */
    public boolean isUnreadable() {
        return kind == Kind.IO || kind == Kind.CORRUPT;
    }

    public Kind kind() {
        return kind;
    }
}
