package io.millrace.broker.metadata.image;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.TreeSet;
import java.util.stream.IntStream;

/** A range {@code [low, high)} of the key coordinate, the bit-reversed positive murmur2 of a key: 0..2^31. Pure. */
public record KeyRange(long low, long high) {
    public static final long END = 1L << 31;

    public KeyRange {
        if (low < 0 || high <= low || high > END) {
            throw new IllegalArgumentException("invalid key range: [" + low + ", " + high + ")");
        }
    }

    public boolean contains(long coordinate) {
        return low <= coordinate && coordinate < high;
    }

    /**
     * Returns equal shares for partitions 0..count-1, in the order of the partitions' bit-reversed numbers. So, if the
     * number of partitions is a power of two, a key belongs to the partition "hash modulo count", as in Kafka.
     */
    public static List<KeyRange> divide(int count) {
        return IntStream.range(0, count)
                .mapToObj(number -> share(number, count))
                .toList();
    }

    /** Returns ranges that begin at these coordinates. Each ends where another one begins, or at {@link #END}. */
    public static List<KeyRange> startingAt(List<Long> lows) {
        NavigableSet<Long> sorted = new TreeSet<>(lows);
        return lows.stream()
                .map(low -> new KeyRange(low, Objects.requireNonNullElse(sorted.higher(low), END)))
                .toList();
    }

    /**
     * Returns {@code count} ranges, by partition number. Each new partition takes the upper half of the largest range;
     * of equal ones, that of the lowest partition. So keys move only to new partitions, and a topic that grows from one
     * power of two to another has the ranges of {@link #divide}.
     */
    static List<KeyRange> split(List<KeyRange> before, int count) {
        List<KeyRange> ranges = new ArrayList<>(before);
        Queue<Integer> largest = new PriorityQueue<>(
                Comparator.<Integer>comparingLong(number -> ranges.get(number).low - ranges.get(number).high)
                        .thenComparingInt(number -> number));
        IntStream.range(0, ranges.size()).forEach(largest::add);
        while (ranges.size() < count) {
            int number = largest.remove();
            KeyRange whole = ranges.get(number);
            long middle = (whole.low + whole.high) / 2;
            ranges.set(number, new KeyRange(whole.low, middle));
            ranges.add(new KeyRange(middle, whole.high));
            largest.add(number);
            largest.add(ranges.size() - 1);
        }
        return ranges;
    }

    /** Returns the range of one partition, as in {@link #divide}. */
    static KeyRange share(int number, int count) {
        long place = placeOfReversed(number, count);
        return new KeyRange(END * place / count, END * (place + 1) / count);
    }

    /** Returns how many of the numbers below {@code count} are smaller than this one when their bits are reversed. */
    private static int placeOfReversed(int number, int count) {
        int smaller = 0;
        for (int bits = number; bits != 0; bits &= bits - 1) {
            int bit = Integer.numberOfTrailingZeros(bits);
            // Counts the numbers that are equal to it below this bit, and do not have this bit.
            int first = number & ((1 << bit) - 1);
            smaller += ((count - 1 - first) >> (bit + 1)) + 1;
        }
        return smaller;
    }
}
