package io.millrace.replay;

import com.google.protobuf.ByteString;
import io.millrace.v1.Bookmark;
import io.millrace.v1.Mark;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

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
}
