package io.millrace.storage.clean;

import io.millrace.storage.Rows;
import io.millrace.storage.index.ExtentRow;
import io.millrace.storage.index.ExtentRows;
import io.millrace.time.Backoff;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The files that the {@link Rewriter} cannot empty. A file is released once its damaged extent is replaced, deleted or
 * readable again. That extent is read after pauses that double, and at once for a new erasure.
 *
 * <p>Used by one thread at a time, but any thread may call {@link #count}.
 */
final class BlockedFiles {
    private static final Backoff BACKOFF = Backoff.of(Duration.ofSeconds(1), Duration.ofMinutes(5));

    /** @param extent the last damaged one that was found; null if the live bytes of the file belong to no extent */
    private record Block(@Nullable ExtentRow extent, long sinceNanos, long pauseNanos) {}

    private final LongSupplier nanos;
    private final Map<Integer, Block> blocks = new HashMap<>();
    private long seenErasures;
    private volatile int count;

    BlockedFiles(LongSupplier nanos) {
        this.nanos = nanos;
    }

    /** Blocks the file of an extent, and returns whether it was not blocked before. */
    boolean addDamaged(ExtentRow extent) {
        return put(extent.file(), extent, BACKOFF.firstNanos());
    }

    void addWithoutExtents(int file) {
        put(file, null, BACKOFF.longestNanos());
    }

    private boolean put(int file, @Nullable ExtentRow extent, long pauseNanos) {
        boolean isNew = blocks.put(file, new Block(extent, nanos.getAsLong(), pauseNanos)) == null;
        count = blocks.size();
        return isNew;
    }

    /**
     * Releases the files that can be rewritten again.
     *
     * @param erasures see {@link DeadBytes#orders}
     * @param isSound reads an extent and verifies it
     */
    void release(Rows view, long erasures, Predicate<ExtentRow> isSound) {
        boolean isNewErasure = erasures != seenErasures;
        seenErasures = erasures;
        for (Map.Entry<Integer, Block> each : new TreeMap<>(blocks).entrySet()) {
            Block block = each.getValue();
            ExtentRow extent = block.extent();
            if (extent != null && !ExtentRows.isUnchanged(view, extent)) {
                blocks.remove(each.getKey());
            } else if (isNewErasure || nanos.getAsLong() - block.sinceNanos() >= block.pauseNanos()) {
                if (extent == null || isSound.test(extent)) {
                    blocks.remove(each.getKey());
                } else {
                    put(each.getKey(), extent, BACKOFF.after(block.pauseNanos()));
                }
            }
        }
        count = blocks.size();
    }

    boolean contains(int file) {
        return blocks.containsKey(file);
    }

    int count() {
        return count;
    }
}
