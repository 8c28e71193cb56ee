package io.millrace.replay;

import com.google.protobuf.ByteString;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import io.millrace.v1.Mark;
import io.millrace.v1.OffsetAnswer;
import io.millrace.v1.OffsetQuery;
import io.millrace.v1.StartPoint;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Resolves the bounds of a replay to offsets. Its methods block as the lookups do, and throw a {@link FaultException}.
 *
 * @param topicId must be read before any offset, so that no offset of a deleted topic is used in a new one
 * @param readsUncommitted whether the end is the log end, instead of the last stable offset
 */
public record ReplayPlanner(
        String topic, ByteString topicId, int partitionCount, boolean readsUncommitted, Lookup lookup) {
    /** Calls ListOffsets at the leaders. */
    public interface Lookup {
        /** Returns one answer for each partition, in their order, or throws the first error. */
        List<OffsetAnswer> find(List<Integer> partitions, OffsetQuery query);
    }

    /** Checks all that needs no lookup. A caller with a group does this before its claim fences the previous owner. */
    public void check(Bound from, @Nullable Bound to) {
        for (Bound each : to == null ? List.of(from) : List.of(from, to)) {
            if (each instanceof Bound.Marks marks) {
                Bookmarks.checkFor(marks.bookmark(), topic, topicId, partitionCount);
            }
        }
        if (from instanceof Bound.Point first
                && to instanceof Bound.Point last
                && first.point().hasTimestampMillis()
                && last.point().hasTimestampMillis()
                && last.point().getTimestampMillis() < first.point().getTimestampMillis()) {
            throw endBeforeStart(
                    "topic/" + topic,
                    Instant.ofEpochMilli(first.point().getTimestampMillis()),
                    Instant.ofEpochMilli(last.point().getTimestampMillis()));
        }
    }

    /** @param to null: the replay follows the log, and is caught up at its present end */
    public ReplayPlan plan(List<Integer> partitions, Bound from, @Nullable Bound to) {
        check(from, to);
        // In this order, a growing log cannot put the end before the start.
        List<OffsetAnswer> logs = find(partitions, Bound.END.point());
        List<Mark> firsts = marks(partitions, from, logs, false);
        List<Mark> lasts = marks(partitions, to == null ? Bound.END : to, logs, true);
        List<Span> spans = new ArrayList<>();
        List<Integer> trimmed = new ArrayList<>();
        List<Integer> unstable = new ArrayList<>();
        for (int i = 0; i < partitions.size(); i++) {
            OffsetAnswer log = logs.get(i);
            Span span = span(partitions.get(i), log, from, firsts.get(i), to, lasts.get(i));
            spans.add(span);
            if (isAtTrimmedStart(from, span.from(), log)
                    || isAtTrimmedStart(to, span.to(), log)
                    || (!firsts.get(i).hasNext() && span.stop() < log.getLogStart())) {
                trimmed.add(span.partition());
            }
            if (!readsUncommitted
                    && log.getOffset() < log.getLogEnd()
                    && span.to().getNext()
                            > Math.max(log.getOffset(), span.from().getNext())) {
                unstable.add(span.partition());
            }
        }
        return new ReplayPlan(topicId, spans, warnings(trimmed, unstable));
    }

    /** The offset of a time does not depend on which transactions are open. */
    private List<OffsetAnswer> find(List<Integer> partitions, StartPoint point) {
        return lookup.find(
                partitions,
                OffsetQuery.newBuilder()
                        .setPoint(point)
                        .setUncommitted(point.hasTimestampMillis())
                        .build());
    }

    private static boolean isAtTrimmedStart(@Nullable Bound bound, Mark mark, OffsetAnswer log) {
        return bound instanceof Bound.Point at
                && at.point().hasTimestampMillis()
                && log.getLogStart() > 0
                && mark.getNext() <= log.getLogStart();
    }

    private List<String> warnings(List<Integer> trimmed, List<Integer> unstable) {
        List<String> warnings = new ArrayList<>();
        if (!trimmed.isEmpty()) {
            warnings.add("The replay of topic " + topic
                    + " may be incomplete: its range begins before the oldest retained record of " + named(trimmed)
                    + ". Earlier records have been deleted.");
        }
        if (!unstable.isEmpty()) {
            warnings.add("The replay of topic " + topic + " waits until an open transaction ends in " + named(unstable)
                    + ".");
        }
        return List.copyOf(warnings);
    }

    private static String named(List<Integer> partitions) {
        return "partition " + partitions.get(0)
                + (partitions.size() > 1 ? " and " + (partitions.size() - 1) + " more" : "");
    }

    private List<Mark> marks(List<Integer> partitions, Bound bound, List<OffsetAnswer> logs, boolean isEnd) {
        List<OffsetAnswer> found = bound instanceof Bound.Point at
                        && (at.point().hasOffset() || at.point().hasTimestampMillis())
                ? find(partitions, at.point())
                : logs;
        if (isEnd
                && bound instanceof Bound.Point at
                && at.point().hasTimestampMillis()
                && found.stream().anyMatch(ReplayPlanner::stoppedAtTransaction)) {
            throw Faults.olderBroker("topic/" + topic, "find an end time behind an open transaction");
        }
        return IntStream.range(0, partitions.size())
                .mapToObj(i -> withEpoch(mark(partitions.get(i), bound, found.get(i)), logs.get(i)))
                .toList();
    }

    private static boolean stoppedAtTransaction(OffsetAnswer atTime) {
        return atTime.getTimestampMillis() == -1
                && atTime.getLeaderEpoch() == -1
                && atTime.getOffset() < atTime.getLogEnd();
    }

    private static Mark mark(int partition, Bound bound, OffsetAnswer found) {
        if (bound instanceof Bound.Marks marks) {
            return Bookmarks.resumeAt(marks.bookmark(), partition);
        }
        if (bound instanceof Bound.Committed committed) {
            return Bookmarks.mark(Objects.requireNonNull(committed.offsets().get(partition)), -1);
        }
        return ((Bound.Point) bound).point().hasStart() ? Bookmarks.START : Bookmarks.mark(found.getOffset(), -1);
    }

    /** Gives a mark without an epoch that of the log's end. The records after any later truncation have a higher one. */
    private static Mark withEpoch(Mark mark, OffsetAnswer log) {
        return mark.hasNext() && Bookmarks.epoch(mark) < 0 && mark.getNext() <= log.getOffset()
                ? Bookmarks.mark(mark.getNext(), log.getLeaderEpoch())
                : mark;
    }

    private Span span(int partition, OffsetAnswer log, Bound from, Mark first, @Nullable Bound to, Mark last) {
        boolean stops = to != null;
        boolean isPresentEnd =
                to == null || (to instanceof Bound.Point at && at.point().hasEnd());
        Mark logStart = withEpoch(Bookmarks.mark(log.getLogStart(), -1), log);
        Mark start = first.hasNext() ? first : logStart;
        if (to instanceof Bound.Marks marks && !marks.bookmark().containsMarks(partition)) {
            return new Span(partition, start, false, start, true, false);
        }
        Mark end = isPresentEnd && readsUncommitted
                ? withEpoch(Bookmarks.mark(log.getLogEnd(), -1), log)
                : last.hasNext() ? last : logStart;
        if (start.getNext() < end.getNext()) {
            if (to instanceof Bound.Marks && end.getNext() > log.getLogEnd()) {
                // This fails, unless the first answer came from a former leader.
                var unused = find(
                        List.of(partition),
                        StartPoint.newBuilder().setOffset(end.getNext()).build());
            }
            return new Span(partition, start, !first.hasNext(), end, stops, false);
        }
        boolean isStored = from instanceof Bound.Marks && first.hasNext();
        if (start.getNext() == end.getNext() || (isStored && start.getNext() > log.getLogEnd())) {
            return new Span(partition, start, false, end, stops, isStored && mayBeLost(start, log));
        }
        if (isPresentEnd || from instanceof Bound.Committed) {
            return new Span(partition, start, false, start, stops, isStored && mayBeLost(start, log));
        }
        if (!first.hasNext() || isAtTrimmedStart(from, start, log)) {
            return new Span(partition, end, false, end, true, false); // The whole range has expired.
        }
        throw endBeforeStart(
                "topic/" + topic + "/" + partition, "offset " + start.getNext(), "offset " + end.getNext());
    }

    /** Returns whether the log may have lost the records before a mark. */
    private static boolean mayBeLost(Mark mark, OffsetAnswer log) {
        return mark.getNext() > log.getOffset() || Bookmarks.epoch(mark) < log.getLeaderEpoch();
    }

    private static FaultException endBeforeStart(String resource, Object start, Object end) {
        return Faults.invalid(
                resource,
                "The end of the replay (" + end + ") is before its start (" + start
                        + "). Choose a later end or an earlier start.");
    }
}
