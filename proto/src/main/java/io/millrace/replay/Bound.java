package io.millrace.replay;

import io.millrace.v1.Bookmark;
import io.millrace.v1.StartPoint;
import java.util.Map;

/** Where a replay starts or ends. */
public sealed interface Bound {
    Point END = new Point(StartPoint.newBuilder().setEnd(true).build());

    /** The same kind of position in each partition. */
    record Point(StartPoint point) implements Bound {}

    record Marks(Bookmark bookmark) implements Bound {}

    /** The committed offsets of a group, by partition. A group that is beyond the end has nothing to read. */
    record Committed(Map<Integer, Long> offsets) implements Bound {}
}
