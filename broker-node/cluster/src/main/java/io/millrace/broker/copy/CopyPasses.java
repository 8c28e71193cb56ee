package io.millrace.broker.copy;

import io.millrace.broker.placement.LogWindow;
import org.jspecify.annotations.Nullable;

/**
 * Decides after each pass of a copy whether to install it. A large shard takes longer to copy than its log is retained,
 * and an installed copy that the log does not continue has to be copied again as a whole. So further passes copy what
 * was written during the previous one. Pure; used by one thread, for one copy.
 */
final class CopyPasses {
    /** Number of passes without progress after which a copy is not expected to catch up. */
    private static final int MAX_SETBACKS = 3;

    private long smallestLag = Long.MAX_VALUE;
    private int setbacks;

    enum Next {
        INSTALL,
        REPEAT,
        /** The shard is written faster than it is copied, or its source has fallen behind. */
        GIVE_UP
    }

    /**
     * @param copied last entry that the copy contains
     * @param log null: no leader answers
     */
    Next after(long copied, @Nullable LogWindow log) {
        if (log == null) {
            return ++setbacks < MAX_SETBACKS ? Next.REPEAT : Next.INSTALL;
        }
        if (log.isRecent(copied)) {
            return Next.INSTALL;
        }
        long lag = log.last() - copied;
        if (lag < smallestLag) {
            smallestLag = lag;
            return Next.REPEAT;
        }
        if (log.continues(copied)) {
            return Next.INSTALL;
        }
        return ++setbacks < MAX_SETBACKS ? Next.REPEAT : Next.GIVE_UP;
    }
}
