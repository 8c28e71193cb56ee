package io.millrace.cli.input;

import io.millrace.client.ProducerRecord;

/** Converts a line to a record. Not thread safe. */
public interface RecordParser {
    int NO_SOURCE = -1;

    /** Parses a record. The caller may reuse the buffer once this method has returned. */
    ProducerRecord parse(byte[] buffer, int start, int length) throws BadLineException;

    /** Returns the partition from which the last record was exported, or {@link #NO_SOURCE}. */
    default int source() {
        return NO_SOURCE;
    }

    /** Returns whether options select the key or the timestamp from the line. */
    default boolean hasPointers() {
        return false;
    }

    /** Returns a parser for the rows of a CSV file, in which an empty cell stands for a missing value. */
    default RecordParser forCsv() {
        return this;
    }
}
