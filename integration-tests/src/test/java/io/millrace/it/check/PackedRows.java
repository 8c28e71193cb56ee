package io.millrace.it.check;

import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;

/**
 * An append-only list of rows of numbers. Neighbors are similar, so a number takes a byte or two, and a run of many
 * millions of records fits into the heap. Not thread safe; a snapshot is immutable.
 */
final class PackedRows<T> {
    private static final int BLOCK_ROWS = 1024;

    private final Function<T, long[]> toNumbers;
    private final Function<long[], T> fromNumbers;
    private final List<Column[]> blocks = new ArrayList<>();
    private final List<long[]> unpacked = new ArrayList<>();

    PackedRows(Function<T, long[]> toNumbers, Function<long[], T> fromNumbers) {
        this.toNumbers = toNumbers;
        this.fromNumbers = fromNumbers;
    }

    void add(T row) {
        unpacked.add(toNumbers.apply(row));
        if (unpacked.size() == BLOCK_ROWS) {
            blocks.add(pack(unpacked));
            unpacked.clear();
        }
    }

    int size() {
        return blocks.size() * BLOCK_ROWS + unpacked.size();
    }

    void clear() {
        blocks.clear();
        unpacked.clear();
    }

    List<T> snapshot() {
        int size = size();
        List<Column[]> all = new ArrayList<>(blocks);
        if (!unpacked.isEmpty()) {
            all.add(pack(unpacked));
        }
        return new AbstractList<>() {
            @Override
            public T get(int index) {
                Column[] block = all.get(Objects.checkIndex(index, size) / BLOCK_ROWS);
                long[] numbers = new long[block.length];
                for (int i = 0; i < numbers.length; i++) {
                    numbers[i] = block[i].get(index % BLOCK_ROWS);
                }
                return fromNumbers.apply(numbers);
            }

            @Override
            public int size() {
                return size;
            }
        };
    }

    private static Column[] pack(List<long[]> rows) {
        Column[] block = new Column[rows.get(0).length];
        Arrays.setAll(
                block, i -> new Column(rows.stream().mapToLong(row -> row[i]).toArray()));
        return block;
    }

    /** Numbers as their distances from the smallest one, in as few bytes as the largest distance needs. */
    private static final class Column {
        private final long smallest;
        private final int width;
        private final byte[] bytes;

        Column(long[] numbers) {
            smallest = Arrays.stream(numbers).min().orElseThrow();
            long span = Arrays.stream(numbers).max().orElseThrow() - smallest;
            width = Long.BYTES - Long.numberOfLeadingZeros(span) / Byte.SIZE;
            bytes = new byte[numbers.length * width];
            for (int i = 0; i < bytes.length; i++) {
                bytes[i] = (byte) ((numbers[i / width] - smallest) >>> (i % width * Byte.SIZE));
            }
        }

        long get(int row) {
            long distance = 0;
            for (int i = 0; i < width; i++) {
                distance |= Byte.toUnsignedLong(bytes[row * width + i]) << (i * Byte.SIZE);
            }
            return smallest + distance;
        }
    }
}
