package io.millrace.mirror.source;

import org.jspecify.annotations.Nullable;

/**
 * The end of a leader epoch in the source's log. Both values are -1 if the source does not know the requested epoch.
 *
 * @param epoch the largest one that is not above the requested one
 * @param endOffset the first offset of the next epoch, or the log end
 */
public record EpochEnd(int epoch, long endOffset) {
    /**
     * Compares a copy with the source's log.
     *
     * @param lastEpoch of the copy's last batch, which was the requested epoch
     * @return how the logs diverged; null: the source's log continues the copy
     */
    public @Nullable String divergence(int lastEpoch, long logEnd) {
        if (epoch < 0 || endOffset < 0) {
            return "diverged: the source does not know leader epoch " + lastEpoch + " of the last copied batch";
        }
        if (epoch < lastEpoch) {
            return "diverged: the records of leader epoch " + lastEpoch + ", up to offset " + (logEnd - 1)
                    + ", are only here";
        }
        return endOffset < logEnd ? onlyHere(endOffset, logEnd) : null;
    }

    /** Describes a copy that is longer than the source's log. */
    public static String onlyHere(long sourceEnd, long logEnd) {
        return "diverged: offsets " + sourceEnd + "-" + (logEnd - 1) + " are only here";
    }
}
