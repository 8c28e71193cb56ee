package io.millrace.storage.clean;

/** Limits the rate of a rewrite, so that other work can use the disk. */
@FunctionalInterface
public interface Pace {
    Pace UNBOUNDED = bytes -> true;

    /**
     * Waits until {@code bytes} more bytes may be read and written.
     *
     * @return false: the caller must stop its work
     */
    boolean take(int bytes);

    /** Returns the pace for regrouping, which must keep up with the writes. */
    default Pace forRegrouping() {
        return this;
    }
}
