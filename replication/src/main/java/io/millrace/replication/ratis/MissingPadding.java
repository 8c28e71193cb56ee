package io.millrace.replication.ratis;

/**
 * Counts by how many bytes a Raft log is too short for its payloads. Ratis purges only whole segments, and a cluster keeps
 * the payloads of all entries that are not purged. An entry of 200 bytes can have megabytes of payload, so without padding
 * one segment would keep tens of gigabytes on the disk. One thread adds entries; any thread reads.
 */
final class MissingPadding {
    /** The payload that one segment should refer to at most. */
    static final long SEGMENT_PAYLOAD_BYTES = 512L << 20;

    private static final long PAYLOAD_PER_LOG_BYTE = SEGMENT_PAYLOAD_BYTES / RatisSettings.SEGMENT_BYTES;

    private volatile long bytes;

    /** Adds an applied entry. Padding of one segment always closes the open one, so no more is ever missing. */
    void add(int entryBytes, int payloadBytes) {
        long missing = bytes + payloadBytes / PAYLOAD_PER_LOG_BYTE - entryBytes;
        bytes = Math.max(0, Math.min(missing, RatisSettings.SEGMENT_BYTES));
    }

    long bytes() {
        return bytes;
    }
}
