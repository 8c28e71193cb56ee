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
 * @param warnings why the replay may lack records that its user expects
 */
public record ReplayPlan(ByteString topicId, List<Span> spans, List<String> warnings) {
    /** Returns where the replay is caught up. */
    public Bookmark end() {
        Map<Integer, Mark> marks = new HashMap<>();
        spans.forEach(span -> marks.put(span.partition(), span.to()));
        return Bookmarks.of(topicId, marks);
    }
}
