package io.millrace.storage.index;

/**
 * Settings of one shard's index.
 *
 * @param writeBufferBytes size at which a family's memtable is flushed; the shared {@link IndexMemory} may request
 *     a flush earlier
 * @param maxOpenFiles maximum number of open table files
 * @param backgroundJobs maximum number of concurrent flushes and compactions, over all indexes of the process
 */
public record IndexConfig(long writeBufferBytes, int maxOpenFiles, int backgroundJobs) {
    /** Suits a process with a heap of 256 MiB on 2 cores. */
    public static final IndexConfig DEFAULT = new IndexConfig(8L << 20, 256, 2);

    public IndexConfig {
        if (writeBufferBytes < 64 << 10 || maxOpenFiles < 16 || backgroundJobs < 1) {
            throw new IllegalArgumentException(
                    "Invalid index configuration: writeBufferBytes " + writeBufferBytes + " (≥ 64 KiB), maxOpenFiles "
                            + maxOpenFiles + " (≥ 16), backgroundJobs " + backgroundJobs + " (≥ 1)");
        }
    }

    public IndexConfig withBackgroundJobs(int jobs) {
        return new IndexConfig(writeBufferBytes, maxOpenFiles, jobs);
    }
}
