package io.millrace.client.lanes;

/** Counts records in memory. Only {@link Lanes} modifies it. */
public final class Held {
    int records;
    long bytes;

    void add(int moreRecords, long moreBytes) {
        records += moreRecords;
        bytes += moreBytes;
    }

    public int records() {
        return records;
    }
}
