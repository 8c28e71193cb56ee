package io.millrace.replication.state.transaction;

import io.millrace.record.BatchHeader;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The aborted transactions that overlap some offsets of a partition. Immutable. */
public final class AbortedRanges {
    public static final AbortedRanges NONE = new AbortedRanges(List.of());

    private static final Comparator<Range> ORDER =
            Comparator.comparingLong(Range::producerId).thenComparingLong(Range::markerOffset);

    private final NavigableSet<Range> ranges = new TreeSet<>(ORDER);

    /** All batches of a producer from the first offset to the marker are aborted. */
    public record Range(long producerId, long firstOffset, long markerOffset) {}

    public AbortedRanges(List<Range> all) {
        ranges.addAll(all);
    }

    public boolean isEmpty() {
        return ranges.isEmpty();
    }

    /** Returns the aborted transaction of a batch or marker; null: it has none. */
    public @Nullable Range of(BatchHeader batch) {
        Range next =
                batch.isTransactional() ? ranges.ceiling(new Range(batch.producerId(), 0, batch.baseOffset())) : null;
        return next != null && next.producerId() == batch.producerId() && next.firstOffset() <= batch.baseOffset()
                ? next
                : null;
    }
}
