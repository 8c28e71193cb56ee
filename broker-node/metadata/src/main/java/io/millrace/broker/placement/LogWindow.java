package io.millrace.broker.placement;

/**
 * The entries that a leader's log contains. A copy of the shard is useful only while they continue it.
 *
 * @param first index of the first entry; 0: nothing was purged
 * @param last index of the last committed entry
 */
public record LogWindow(long first, long last) {
    /** Whether the log has the entry after this one. */
    public boolean continues(long applied) {
        return applied + 1 >= first;
    }

    /** Whether the entry after this one is in the newer half of the log, and so will not be purged soon. */
    public boolean isRecent(long applied) {
        return applied + 1 - first >= last - applied;
    }
}
