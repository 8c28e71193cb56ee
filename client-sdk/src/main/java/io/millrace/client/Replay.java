package io.millrace.client;

import io.millrace.replay.Bound;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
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

    private Replay(
            String topic,
            List<Integer> partitions,
            Bound from,
            @Nullable Bound to,
            boolean follows,
            @Nullable String group) {
        if (follows && to != null) {
            throw new IllegalArgumentException("a replay that follows the topic has no end; use either to or follow");
        }
        if (group != null && from instanceof Bound.Marks) {
            throw new IllegalArgumentException(
                    "a group starts at its committed offsets; use either a group or a bookmark");
        }
        this.topic = topic;
        this.partitions = partitions;
        this.from = from;
        this.to = to;
        this.follows = follows;
        this.group = group;
    }

    public static Replay of(String topic) {
        return new Replay(topic, List.of(), point(StartAt.start()), null, false, null);
    }

    private static Bound point(StartAt place) {
        return new Bound.Point(Wire.startPoint(place));
    }

    /**
     * Starts at this place in each partition. With a time at both ends and no group, the replay returns exactly the records
     * of that time, in whatever order their timestamps are. A start time alone is the first record at or after that time.
     */
    public Replay from(StartAt start) {
        return new Replay(topic, partitions, point(start), to, follows, group);
    }

    /**
     * Resumes at a bookmark. A partition that it lacks starts at offset 0. The bookmark of a replay between two times keeps
     * the start time, and the replay returns the records up to its own end that were not returned yet.
     */
    public Replay from(Bookmark start) {
        return new Replay(topic, partitions, new Bound.Marks(start.message), to, follows, group);
    }

    /** Ends before the record at this place in each partition. A time in the future means the present end. */
    public Replay to(StartAt end) {
        return new Replay(topic, partitions, from, point(end), follows, group);
    }

    /** Ends at a bookmark, such as {@link ReplayProgress#end}. A partition that it lacks is not read. */
    public Replay to(Bookmark end) {
        return new Replay(topic, partitions, from, new Bound.Marks(end.message), follows, group);
    }

    /** Continues with new records after it has caught up. Unless partitions are selected, it also reads added ones. */
    public Replay follow() {
        return new Replay(topic, partitions, from, to, true, group);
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
        return new Replay(topic, List.copyOf(new TreeSet<>(numbers)), from, to, follows, group);
    }

    /**
     * Claims the partitions for a group, which fences their previous owners, and starts at its committed offsets. The replay's own
     * start applies where there are none. Offsets are committed only by {@link Consumer#commit}.
     */
    public Replay group(String name) {
        return new Replay(topic, partitions, from, to, follows, name);
    }
}
