package io.millrace.it.check;

import java.util.List;
import java.util.function.ToIntFunction;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Finds the last row with a key of two numbers, such as a partition and an offset. It takes 8 bytes for each row, a tenth
 * of what a map does. Immutable.
 */
final class RowIndex<T> {
    private static final long SCATTER = 0x9E3779B97F4A7C15L;

    private final List<T> rows;
    private final ToIntFunction<T> group;
    private final ToLongFunction<T> number;

    /** A hash table with linear probing. A slot holds the index of a row plus one, or 0. */
    private final int[] slots;

    RowIndex(List<T> rows, ToIntFunction<T> group, ToLongFunction<T> number) {
        this.rows = rows;
        this.group = group;
        this.number = number;
        this.slots = new int[2 * rows.size() + 1];
        for (int i = 0; i < rows.size(); i++) {
            T row = rows.get(i);
            slots[slot(group.applyAsInt(row), number.applyAsLong(row))] = i + 1;
        }
    }

    /** Returns -1 if no row has the key. */
    int indexOf(int group, long number) {
        return slots[slot(group, number)] - 1;
    }

    @Nullable
    T get(int group, long number) {
        int index = indexOf(group, number);
        return index < 0 ? null : rows.get(index);
    }

    private int slot(int wantedGroup, long wantedNumber) {
        long hash = (wantedGroup * SCATTER + wantedNumber) * SCATTER;
        int slot = (int) (((hash >>> Integer.SIZE) * slots.length) >>> Integer.SIZE);
        while (slots[slot] != 0) {
            T row = rows.get(slots[slot] - 1);
            if (group.applyAsInt(row) == wantedGroup && number.applyAsLong(row) == wantedNumber) {
                break;
            }
            slot = (slot + 1) % slots.length;
        }
        return slot;
    }
}
