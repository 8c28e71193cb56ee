package io.millrace.broker.host;

import io.millrace.broker.ops.Readiness;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The progress of a starting broker, which opens its shards one after the other. Written by the thread that opens them;
 * read by any.
 */
public final class Opening {
    private static final int NONE = -1;

    private volatile Step step = new Step(0, 0, NONE, 0);

    /** What the start waits for before it opens the first shard; null: it does not wait. */
    private volatile @Nullable String obstacle;

    /**
     * Created for each frame that is read, so it contains only numbers. {@code shard}: the shard that is being opened.
     */
    private record Step(int opened, int total, int shard, long bytesLeft) {}

    /**
     * Returns the progress, which is never "ready". The remaining bytes are those of the log of the shard that is being
     * opened. They were written after the last checkpoint of its index.
     */
    public Readiness.State state() {
        String waits = obstacle;
        if (waits != null) {
            return new Readiness.State(0, 0, 0, List.of(waits));
        }
        Step now = step;
        String open = now.opened() + " of " + now.total() + " shards are open";
        String reason = now.total() == 0
                ? "the broker is starting"
                : now.shard() == NONE
                        ? open
                        : open + "; " + now.bytesLeft() + " bytes of the log of shard/" + now.shard()
                                + " remain to be read";
        return new Readiness.State(now.opened(), now.total(), now.bytesLeft(), List.of(reason));
    }

    /** Records that the start waits because the disk is full. */
    void waitsForRoom(long bytesLeft, long bytesNeeded) {
        obstacle = "the disk is full: " + bytesLeft + " bytes are free, but startup requires " + bytesNeeded;
    }

    void begun(int shards) {
        obstacle = null;
        step = new Step(0, shards, NONE, 0);
    }

    void left(int shard, long bytes) {
        Step now = step;
        step = new Step(now.opened(), now.total(), shard, bytes);
    }

    /** Records that a shard was opened or could not be opened. */
    void done() {
        Step now = step;
        step = new Step(now.opened() + 1, now.total(), NONE, 0);
    }
}
