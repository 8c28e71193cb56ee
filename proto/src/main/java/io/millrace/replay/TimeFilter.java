package io.millrace.replay;

import io.millrace.v1.Bookmark;
import io.millrace.v1.Mark;
import io.millrace.v1.MarkedTimes;
import io.millrace.v1.MarkedTimes.Run;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Selects the records of a replay between two times in one partition. Timestamps can be in any order, so the offsets of
 * such a replay also contain other records.
 *
 * @param toMillis exclusive, or {@link #ENDLESS}
 * @param earlier what was returned before the replay resumed with this end
 */
public record TimeFilter(long fromMillis, long toMillis, List<Run> earlier) {
    static final long ENDLESS = Long.MAX_VALUE;

    /** Each run is compared with each record. */
    static final int MAX_RUNS = 100;

    /** Returns null unless the replay has a time at both ends, or has resumed from one that had. */
    static @Nullable TimeFilter of(Bound from, @Nullable Bound to) {
        Long first = Bound.millis(from);
        Long last = Bound.millis(to);
        MarkedTimes resumed = timesOf(from);
        MarkedTimes end = timesOf(to);
        if (from instanceof Bound.Committed) {
            return null; // The offset of a group cannot record which records were omitted.
        }
        if (end != null) {
            last = toMillis(end);
            first = first != null ? first : Long.valueOf(end.getFromMillis());
        }
        if (resumed != null) {
            return new TimeFilter(resumed.getFromMillis(), last == null ? ENDLESS : last, List.of());
        }
        return first == null || last == null ? null : new TimeFilter(first, last, List.of());
    }

    /** Returns the times with the latest end. The ends differ if some runs have read only some partitions. */
    private static @Nullable MarkedTimes timesOf(@Nullable Bound bound) {
        Bookmark bookmark = bound instanceof Bound.Marks marks ? marks.bookmark() : Bookmark.getDefaultInstance();
        return bookmark.getMarksMap().values().stream()
                .filter(Mark::hasTimes)
                .map(Mark::getTimes)
                .max(Comparator.comparingLong(TimeFilter::toMillis))
                .orElse(null);
    }

    static long toMillis(MarkedTimes times) {
        return times.hasToMillis() ? times.getToMillis() : ENDLESS;
    }

    /** Returns this filter, for a reader that starts at an offset, without the records that were returned before a mark. */
    TimeFilter after(Mark mark, long start) {
        Run.Builder last = Run.newBuilder().setNext(mark.getNext()).setToMillis(toMillis(mark.getTimes()));
        if (mark.hasLastEpoch()) {
            last.setLastEpoch(mark.getLastEpoch());
        }
        Stream<Run> others = mark.getTimes().getEarlierList().stream()
                .filter(run -> !isWithin(run, last.getNext(), last.getToMillis()));
        return new TimeFilter(
                fromMillis,
                toMillis,
                Stream.concat(others, Stream.of(last.build()))
                        .filter(run -> run.getNext() > 0 && !isWithin(run, start, toMillis))
                        .toList());
    }

    private static boolean isWithin(Run run, long next, long toMillis) {
        return run.getNext() <= next && run.getToMillis() <= toMillis;
    }

    boolean includes(long offset, long timestamp, int epoch) {
        if (timestamp < fromMillis || !isBefore(timestamp, toMillis)) {
            return false;
        }
        for (int i = 0; i < earlier.size(); i++) {
            Run run = earlier.get(i);
            // A record with a higher epoch has replaced the returned one in a truncation.
            if (offset < run.getNext()
                    && isBefore(timestamp, run.getToMillis())
                    && (!run.hasLastEpoch() || epoch <= run.getLastEpoch())) {
                return false;
            }
        }
        return true;
    }

    private static boolean isBefore(long timestamp, long end) {
        return timestamp < end || end == ENDLESS;
    }

    /** Returns the times for a mark at an offset. */
    MarkedTimes at(long next) {
        MarkedTimes.Builder times = MarkedTimes.newBuilder().setFromMillis(fromMillis);
        if (toMillis != ENDLESS) {
            times.setToMillis(toMillis);
        }
        earlier.stream().filter(run -> !isWithin(run, next, toMillis)).forEach(times::addEarlier);
        return times.build();
    }
}
