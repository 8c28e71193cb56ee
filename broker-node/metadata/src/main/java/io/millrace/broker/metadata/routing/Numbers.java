package io.millrace.broker.metadata.routing;

import java.util.stream.IntStream;

/** A range of partition numbers of a topic: {@code from} inclusive, {@code to} exclusive. */
public record Numbers(int from, int to) {
    public static final Numbers ALL = new Numbers(0, Integer.MAX_VALUE);

    /** @param count 0: all partitions from {@code from} on */
    public static Numbers of(int from, int count) {
        return new Numbers(
                from, count == 0 ? Integer.MAX_VALUE : (int) Math.min(Integer.MAX_VALUE, (long) from + count));
    }

    public boolean contains(int number) {
        return number >= from && number < to;
    }

    /** Returns the numbers of the range that exist in a topic with that number of partitions, in order. */
    public IntStream within(int partitions) {
        return IntStream.range(from, Math.min(to, partitions));
    }
}
