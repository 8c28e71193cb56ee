package io.millrace.client;

import io.millrace.replay.Bound;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The range of a topic that {@link Consumer#replay} reads. By default, that is all partitions from their start to their
 * present end. Immutable: each method returns a new value.
 */
public final class Replay {
    final String topic;

    /** Empty: all partitions. */
    final List<Integer> partitions;

    final Bound from;
    final @Nullable Bound to;
    final boolean follows;
    final @Nullable String group;
    final boolean isInTimeOrder;
    final @Nullable String reportName;

    private Replay(
            String topic,
            List<Integer> partitions,
            Bound from,
            @Nullable Bound to,
            boolean follows,
            @Nullable String group,
            boolean isInTimeOrder,
            @Nullable String reportName) {
        if (follows && to != null) {
            throw new IllegalArgumentException("a replay that follows the topic has no end; use either to or follow");
        }
        if (group != null && from instanceof Bound.Marks) {
            throw new IllegalArgumentException(
                    "a group starts at its committed offsets; use either a group or a bookmark. To give a replay with a"
                            + " bookmark a lag, use reportAs");
        }
        if (group != null && reportName != null) {
            throw new IllegalArgumentException("a group already has a lag; use either group or reportAs");
        }
        this.topic = topic;
        this.partitions = partitions;
        this.from = from;
        this.to = to;
        this.follows = follows;
        this.group = group;
        this.isInTimeOrder = isInTimeOrder;
        this.reportName = reportName;
    }

    public static Replay of(String topic) {
        return new Replay(topic, List.of(), point(StartAt.start()), null, false, null, false, null);
    }

    private static Bound point(StartAt place) {
        return new Bound.Point(Wire.startPoint(place));
    }

    /**
     * Starts at this place in each partition. With a time at both ends and no group, the replay returns exactly the records
     * of that time, in whatever order their timestamps are. A start time alone is the first record at or after that time.
     */
    public Replay from(StartAt start) {
        return new Replay(topic, partitions, point(start), to, follows, group, isInTimeOrder, reportName);
    }

    /**
     * Resumes at a bookmark. A partition that it lacks starts at offset 0. The bookmark of a replay between two times keeps
     * the start time, and the replay returns the records up to its own end that were not returned yet.
     */
    public Replay from(Bookmark start) {
        return new Replay(
                topic, partitions, new Bound.Marks(start.message), to, follows, group, isInTimeOrder, reportName);
    }

    /** Ends before the record at this place in each partition. A time in the future means the present end. */
    public Replay to(StartAt end) {
        return new Replay(topic, partitions, from, point(end), follows, group, isInTimeOrder, reportName);
    }

    /** Ends at a bookmark, such as {@link ReplayProgress#end}. A partition that it lacks is not read. */
    public Replay to(Bookmark end) {
        return new Replay(
                topic, partitions, from, new Bound.Marks(end.message), follows, group, isInTimeOrder, reportName);
    }

    /** Continues with new records after it has caught up. Unless partitions are selected, it also reads added ones. */
    public Replay follow() {
        return new Replay(topic, partitions, from, to, true, group, isInTimeOrder, reportName);
    }

    /** Reads only these partitions. */
    public Replay partitions(int... numbers) {
        return partitions(Arrays.stream(numbers).boxed().toList());
    }

    /** Reads only these partitions. */
    public Replay partitions(Collection<Integer> numbers) {
        if (numbers.isEmpty()) {
            throw new IllegalArgumentException("select at least one partition, or omit the selection to read all");
        }
        return new Replay(
                topic, List.copyOf(new TreeSet<>(numbers)), from, to, follows, group, isInTimeOrder, reportName);
    }

    /**
     * Claims the partitions for a group, which fences their previous owners, and starts at its committed offsets. The replay's own
     * start applies where there are none. Offsets are committed only by {@link Consumer#commit}.
     */
    public Replay group(String name) {
        return new Replay(topic, partitions, from, to, follows, name, isInTimeOrder, reportName);
    }

    /**
     * Merges the partitions by timestamp. Each partition keeps its order, so a record whose timestamp is lower than that of its
     * predecessor comes late. A replay that resumes at a bookmark continues with the same sequence.
     *
     * <p>While a partition with unread records is unavailable, paused or has failed, polls return no records at all. With
     * {@link #follow}, a partition that has no new records delays nothing, so new records are merged only as far as they have arrived.
     */
    public Replay inTimeOrder() {
        return new Replay(topic, partitions, from, to, follows, group, true, reportName);
    }

    /**
     * Reports the position as the offsets of a group with this name, which then has a lag and holds back retention. The replay
     * still starts where {@code from} says, and moves the offsets there.
     *
     * <p>Each poll marks the records of earlier polls as processed, and their position is reported every two seconds. Call
     * {@link Consumer#commit} to include the last poll. If you do not store the bookmark after each poll, call
     * {@link Consumer#commitManually}, and commit whenever you have stored it. If an automatic report is refused, the replay
     * continues without reports, and has a {@linkplain ReplayProgress#warnings warning}.
     */
    public Replay reportAs(String name) {
        return new Replay(topic, partitions, from, to, follows, group, isInTimeOrder, Objects.requireNonNull(name));
    }
}
