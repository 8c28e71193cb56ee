package io.millrace.replay;

import io.millrace.v1.Bookmark;
import io.millrace.v1.Mark;
import io.millrace.v1.StartPoint;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Where a replay starts or ends. */
public sealed interface Bound {
    Point END = new Point(StartPoint.newBuilder().setEnd(true).build());
    Point START = new Point(StartPoint.newBuilder().setStart(true).build());

    /** Returns null unless the bound is a time. */
    static @Nullable Long millis(@Nullable Bound bound) {
        return bound instanceof Point at && at.point().hasTimestampMillis()
                ? at.point().getTimestampMillis()
                : null;
    }

    /** The same kind of position in each partition. */
    record Point(StartPoint point) implements Bound {}

    record Marks(Bookmark bookmark) implements Bound {}

    /** The committed offsets of a group, by partition. A group that is beyond the end has nothing to read. */
    record Committed(Map<Integer, Mark> marks) implements Bound {}
}
