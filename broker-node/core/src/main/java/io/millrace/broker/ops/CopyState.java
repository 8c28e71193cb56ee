package io.millrace.broker.ops;

/**
 * A copy of another broker's replica, which is to replace a replica here.
 *
 * @param copying its progress; empty: nothing is being copied
 * @param failure why the last copy failed; empty: it succeeded, or there was none
 */
public record CopyState(String copying, String failure) {
    public static final CopyState NONE = new CopyState("", "");

    public boolean isActive() {
        return !copying.isEmpty();
    }
}
