package io.millrace.replay;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import io.millrace.text.Encoding;
import io.millrace.v1.Bookmark;
import io.millrace.v1.Mark;
import java.util.Base64;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/** Builds, checks and encodes bookmarks. Invalid input is a {@link FaultException}. */
public final class Bookmarks {
    /** The text of a bookmark of the largest possible topic is shorter. */
    public static final int MAX_CHARS = 8 << 20;

    /** The log start, wherever that is when the partition is read. */
    public static final Mark START = Mark.getDefaultInstance();

    /** The resource of an error that is about a whole bookmark. */
    public static final String RESOURCE = "bookmark";

    private static final int MAX_MARKS = 100_000;
    private static final int ID_BYTES = 16;

    private Bookmarks() {}

    /** @param epoch -1: unknown */
    public static Mark mark(long next, int epoch) {
        Mark.Builder mark = Mark.newBuilder().setNext(next);
        return (epoch < 0 ? mark : mark.setLastEpoch(epoch)).build();
    }

    /** Returns the epoch of a mark, or -1 if it has none. */
    public static int epoch(Mark mark) {
        return mark.hasNext() && mark.hasLastEpoch() ? mark.getLastEpoch() : -1;
    }

    /** Returns where a partition resumes. One that was added after the bookmark has no record that may be missed. */
    public static Mark resumeAt(Bookmark bookmark, int partition) {
        return bookmark.containsMarks(partition) ? bookmark.getMarksOrThrow(partition) : mark(0, -1);
    }

    public static Bookmark of(ByteString topicId, Map<Integer, Mark> marks) {
        return Bookmark.newBuilder()
                .setMarkCount(marks.size())
                .setTopicId(topicId)
                .putAllMarks(new TreeMap<>(marks))
                .build();
    }

    public static String text(Bookmark bookmark) {
        return Base64.getEncoder().encodeToString(bookmark.toByteArray());
    }

    /** Accepts both alphabets of Base64, and ignores white space, since tools wrap long lines. */
    public static Bookmark parse(String text) {
        if (text.length() > MAX_CHARS) {
            throw invalid("it is longer than " + MAX_CHARS + " characters");
        }
        String plain = Encoding.withoutByteOrderMark(text)
                .replaceAll("\\s", "")
                .replace('-', '+')
                .replace('_', '/');
        Bookmark bookmark;
        try {
            bookmark = Bookmark.parseFrom(Base64.getDecoder().decode(plain));
        } catch (IllegalArgumentException | InvalidProtocolBufferException e) {
            throw invalid("its text is cut off, or is not that of a bookmark");
        }
        check(bookmark);
        return of(bookmark.getTopicId(), bookmark.getMarksMap());
    }

    /** Checks that a bookmark is complete and well-formed. */
    public static void check(Bookmark bookmark) {
        long expected = Integer.toUnsignedLong(bookmark.getMarkCount());
        if (bookmark.getMarksCount() < expected) {
            throw invalid("it has only " + bookmark.getMarksCount() + " of its " + expected
                    + " partitions (mark_count), so it was cut off or not merged");
        }
        if (bookmark.getMarksCount() == 0) {
            throw invalid("it has no partitions");
        }
        if (bookmark.getMarksCount() > MAX_MARKS) {
            throw invalid("it has more than " + MAX_MARKS + " partitions");
        }
        if (!bookmark.getTopicId().isEmpty() && bookmark.getTopicId().size() != ID_BYTES) {
            throw invalid("its topic ID does not have " + ID_BYTES + " bytes");
        }
        bookmark.getMarksMap().forEach((partition, mark) -> {
            if (partition < 0 || mark.getNext() < 0) {
                throw invalid("it has a negative partition or offset");
            }
            if (mark.getTimes().getEarlierCount() > TimeFilter.MAX_RUNS) {
                throw invalid("it has more than " + TimeFilter.MAX_RUNS + " unfinished runs");
            }
        });
    }

    /** Returns whether the offsets of a bookmark apply to the topic with this ID. */
    public static boolean belongsTo(Bookmark bookmark, ByteString topicId) {
        return bookmark.getTopicId().isEmpty() || bookmark.getTopicId().equals(topicId);
    }

    /** Checks that a bookmark is valid, and that it applies to a topic. */
    public static void checkFor(Bookmark bookmark, String topic, ByteString topicId, int partitionCount) {
        check(bookmark);
        if (!belongsTo(bookmark, topicId)) {
            throw foreign(topic);
        }
        int highest = Collections.max(bookmark.getMarksMap().keySet());
        if (highest >= partitionCount && !bookmark.getTopicId().isEmpty()) {
            // Only a restore removes partitions, so the metadata is probably older than the bookmark.
            throw Faults.failed(
                    ErrorCode.TOPIC_NOT_READY,
                    "topic/" + topic + "/" + highest,
                    "The bookmark has partition " + highest
                            + ", which this broker does not know yet. Try again, or use another broker."
                            + " If the cluster was restored from an older backup, add the partitions again.");
        }
        if (highest >= partitionCount) {
            throw Faults.failed(
                    ErrorCode.UNKNOWN_PARTITION,
                    "topic/" + topic + "/" + highest,
                    "The bookmark has partition " + highest + ", but the topic has partitions 0 to "
                            + (partitionCount - 1) + ".");
        }
    }

    /** Returns the fault of a bookmark that does not belong to this topic. */
    public static FaultException foreign(String topic) {
        return Faults.failed(
                ErrorCode.UNKNOWN_TOPIC,
                RESOURCE,
                "The bookmark belongs to another topic, or topic " + topic + " was deleted and created again."
                        + " Its offsets do not apply. Start again without the bookmark.");
    }

    private static FaultException invalid(String why) {
        return Faults.invalid(
                RESOURCE, "The bookmark is invalid: " + why + ". Use a complete copy, or start again without it.");
    }
}
