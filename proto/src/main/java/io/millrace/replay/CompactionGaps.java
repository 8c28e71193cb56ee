package io.millrace.replay;

import io.millrace.v1.Compacted;
import io.millrace.v1.Compacted.Superseded;
import io.millrace.v1.Horizon;
import io.millrace.v1.Mark;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether records that were removed from a compacted partition make a reader's table wrong. Readers and groups
 * share these rules. Pure.
 *
 * <p>A reader misses a deletion if a tombstone ahead of it is removed after it has received a record of that key. It
 * cannot have received one if compaction had passed the tombstone before the reader began, which its {@link Horizon} shows.
 *
 * <p>A reader lacks the state at its end if a record before the end was removed because of one that is not.
 */
public final class CompactionGaps {
    /** The horizon of a reader that has received no record. */
    public static final Horizon UNREAD = Horizon.newBuilder().setUnread(true).build();

    /** The ranges are in the partition's row, which each append writes. */
    private static final int MAX_RANGES = 8;

    private CompactionGaps() {}

    /** Returns the horizon of a reader that begins now. */
    public static Horizon horizon(Compacted now) {
        return Horizon.newBuilder()
                .setCompactedTo(now.getCompactedTo())
                .setErasures(now.getErasures())
                .build();
    }

    /** Returns whether a reader at an offset may have received a key whose tombstone is gone. */
    public static boolean missesDeletions(Compacted now, Horizon horizon, long offset) {
        if (horizon.getUnread() || offset == 0) {
            return false;
        }
        long harmlessBelow = Math.max(offset, horizon.getCompactedTo());
        return now.getExpiredBelow() > harmlessBelow
                || (now.getErasures() > horizon.getErasures() && now.getErasedBelow() > harmlessBelow);
    }

    /** Returns the range because of which a reader at an offset may not get the state at an end; null: it gets it. */
    static @Nullable Superseded across(Compacted now, Horizon horizon, long offset, long end) {
        for (Superseded range : now.getSupersededList()) {
            if (offset < end
                    && range.getFirst() < end
                    && end <= range.getNewest()
                    && (offset <= range.getLast() || end <= horizon.getNewestNeeded())) {
                return range;
            }
        }
        return null;
    }

    /** Returns the horizon of a reader that has received records from an offset on, and never reads beyond {@code stop}. */
    static Horizon afterRead(Compacted now, Horizon before, long offset, long stop) {
        Horizon.Builder after = (before.getUnread() || offset == 0 ? horizon(now) : before).toBuilder();
        // A follower, a mirror or a restored topic can have records that were gone when the reader began.
        after.setCompactedTo(Math.min(after.getCompactedTo(), now.getCompactedTo()));
        for (Superseded range : now.getSupersededList()) {
            if (offset <= range.getLast() && range.getFirst() < stop) {
                after.setNewestNeeded(Math.max(after.getNewestNeeded(), range.getNewest()));
            }
        }
        return after.build();
    }

    /** Adds to a mark the part of a horizon that still matters at its offset. */
    public static Mark marked(Mark mark, Horizon horizon) {
        long next = mark.getNext();
        Horizon rest = horizon.toBuilder()
                .setCompactedTo(horizon.getCompactedTo() > next ? horizon.getCompactedTo() : 0)
                .setNewestNeeded(horizon.getNewestNeeded() >= next ? horizon.getNewestNeeded() : 0)
                .build();
        Mark.Builder marked = mark.toBuilder().clearHorizon();
        return (next == 0 || rest.getSerializedSize() == 0 ? marked : marked.setHorizon(rest)).build();
    }

    /** Returns the account of both removals. */
    static Compacted plus(Compacted some, Compacted more) {
        List<Superseded> all = new ArrayList<>(some.getSupersededList());
        all.addAll(more.getSupersededList());
        all.sort(Comparator.comparingLong(Superseded::getFirst));
        List<Superseded> ranges = new ArrayList<>();
        for (Superseded range : all) {
            int last = ranges.size() - 1;
            if (last >= 0 && range.getFirst() <= ranges.get(last).getNewest()) {
                ranges.set(last, joined(ranges.get(last), range));
                continue;
            }
            ranges.add(range);
            if (ranges.size() > MAX_RANGES) {
                Superseded oldest = ranges.remove(0);
                ranges.set(0, joined(oldest, ranges.get(0)));
            }
        }
        return Compacted.newBuilder()
                .setCompactedTo(Math.max(some.getCompactedTo(), more.getCompactedTo()))
                .setExpiredBelow(Math.max(some.getExpiredBelow(), more.getExpiredBelow()))
                .setErasures(some.getErasures() + more.getErasures())
                .setErasedBelow(Math.max(some.getErasedBelow(), more.getErasedBelow()))
                .addAllSuperseded(ranges)
                .build();
    }

    private static Superseded joined(Superseded earlier, Superseded later) {
        return earlier.toBuilder()
                .setLast(Math.max(earlier.getLast(), later.getLast()))
                .setNewest(Math.max(earlier.getNewest(), later.getNewest()))
                .build();
    }
}
