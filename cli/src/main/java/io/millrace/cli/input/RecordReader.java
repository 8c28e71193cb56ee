package io.millrace.cli.input;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Reads the records of an input one by one, as bytes. After {@link #next}, {@link #buffer} contains the current record
 * until the next call. Not thread safe.
 */
public interface RecordReader {
    /**
     * Moves to the next record. Returns {@code false} at the end.
     *
     * @throws UnreadableInputException if the rest cannot be read
     */
    boolean next() throws IOException;

    /**
     * Returns the array that contains the record from {@link #start} to {@code start + length}. The caller must not
     * change it.
     */
    byte[] buffer();

    int start();

    /** Returns the length of the record; 0 if the line is empty. */
    int length();

    /** Returns whether the line is empty because it repeats the header, as in concatenated CSV files. */
    default boolean isHeader() {
        return false;
    }

    /** Returns the line on which the record starts; the first line is 1. Before the first record it is 0. */
    long lineNumber();

    /**
     * Returns why the record cannot be used; null if it can. The bytes of an unusable record are not available, but
     * later records can be read.
     */
    @Nullable
    String problem();
}
