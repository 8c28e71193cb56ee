package io.millrace.client;

import com.google.protobuf.ByteString;
import io.millrace.error.FaultException;
import io.millrace.replay.Bookmarks;
import io.millrace.v1.Mark;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A position in the partitions of one topic, which an application can store. Beside the offsets, it has the topic's ID and
 * leader epochs, so that a consumer detects a topic that was created again, and a truncated log. Immutable.
 */
public final class Bookmark {
    final io.millrace.v1.Bookmark message;

    Bookmark(io.millrace.v1.Bookmark message) {
        this.message = message;
    }

    /**
     * Parses the result of {@link #toString}.
     *
     * @throws InvalidRequestException if the text is empty, cut off, too long, or not a bookmark
     */
    public static Bookmark parse(String text) {
        try {
            return new Bookmark(Bookmarks.parse(text));
        } catch (FaultException e) {
            throw Failures.of(e);
        }
    }

    /**
     * Returns a bookmark of only the next offsets, by partition. It applies to any topic, such as a mirror or a restored
     * topic, detects no truncation, and has no time range.
     *
     * @throws InvalidRequestException if there are no offsets, or one is negative
     */
    public static Bookmark of(Map<Integer, Long> offsets) {
        Map<Integer, Mark> marks = new HashMap<>();
        offsets.forEach((partition, next) -> marks.put(partition, Bookmarks.mark(next, -1)));
        Bookmark bookmark = new Bookmark(Bookmarks.of(ByteString.EMPTY, marks));
        try {
            Bookmarks.check(bookmark.message);
        } catch (FaultException e) {
            throw Failures.of(e);
        }
        return bookmark;
    }

    /** Returns the next offset of each partition. It is 0 for one that is still to be read from its log start. */
    public Map<Integer, Long> offsets() {
        Map<Integer, Long> offsets = new TreeMap<>();
        message.getMarksMap().forEach((partition, mark) -> offsets.put(partition, mark.getNext()));
        return Collections.unmodifiableMap(offsets);
    }

    /** Returns the text to store: Base64, with at most 36 characters, and 32 more for each partition, or about 60 with a time range. */
    @Override
    public String toString() {
        return Bookmarks.text(message);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Bookmark bookmark && message.equals(bookmark.message);
    }

    @Override
    public int hashCode() {
        return message.hashCode();
    }
}
