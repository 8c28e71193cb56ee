package io.millrace.replay;

import com.google.protobuf.ByteString;
import io.millrace.v1.Bookmark;
import io.millrace.v1.Mark;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The offsets that a replay reads in a topic.
 *
 * @param warnings what the user of the replay should know
 */
public record ReplayPlan(ByteString topicId, List<Span> spans, List<String> warnings) {
    /** The warning if a log start has risen between the plan and the first fetch. */
    public static final String START_HAS_RISEN =
            "The oldest records of the replay were deleted before it could read them."
                    + " It continues at the new log start.";

    /** Returns where the replay is caught up. */
    public Bookmark end() {
        return end(List.of());
    }

    /** Returns where the replay is caught up, after compaction has moved the ends of some of its spans. */
    public Bookmark end(List<Span> moved) {
        Map<Integer, Mark> marks = new HashMap<>();
        spans.forEach(span -> marks.put(span.partition(), span.end()));
        moved.forEach(span -> marks.put(span.partition(), span.end()));
        return Bookmarks.of(topicId, marks);
    }

    /**
     * Returns the plan for a topic that may have grown. A partition is left to a later replay if its parent ends before their
     * split, because that replay would return the parent's remaining records after their successors.
     *
     * @param to null: the replay follows the log. Any other end than that of the log is the caller's choice, and stays
     */
    public ReplayPlan ordered(String topic, Splits splits, @Nullable Bound to) {
        if (splits.isEmpty() || spans.size() == 1) {
            return this;
        }
        boolean isPresentEnd =
                to == null || (to instanceof Bound.Point at && at.point().hasEnd());
        Map<Integer, Long> ends = new HashMap<>();
        spans.forEach(span -> ends.put(span.partition(), span.to().getNext()));
        List<Span> next = new ArrayList<>();
        Set<String> more = new LinkedHashSet<>(warnings);
        for (Span span : spans) {
            Splits.Split awaited = splits.awaited(
                    span.partition(), split -> ends.getOrDefault(split.parent(), Long.MAX_VALUE) >= split.offset());
            boolean isDeferred = awaited != null
                    && isPresentEnd
                    && span.from().getNext() < span.to().getNext();
            next.add(isDeferred ? span.emptied() : span);
            if (awaited != null && isDeferred) {
                more.add("The replay of topic " + topic
                        + " is caught up without the partitions that were split from partition "
                        + awaited.parent()
                        + ", because an open transaction or a mirror's lag hides its last records before the split."
                        + " Continue from the bookmark later.");
            }
            if (splits.isUnordered(span.partition(), span.from().getNext())) {
                more.add(Splits.unorderedWarning(topic));
            }
        }
        return new ReplayPlan(topicId, next, List.copyOf(more));
    }
}
