package io.millrace.replication.state;

/**
 * How long the records of a topic are kept. Age is measured from the append, by shard time. The timestamps that
 * producers set neither keep nor delete anything.
 *
 * @param millis records that were appended longer ago have expired; {@link #UNLIMITED}: none expires by age
 * @param bytes maximum size of a partition: the oldest records beyond it have expired; {@link #UNLIMITED}: none expires
 *     by size
 * @param unconsumedMillis maximum age of an expired record that is kept because a group or queue needs it; 0: no such
 *     limit
 * @param unconsumedBytes maximum size of a partition that keeps such records; 0: no such limit. If both are 0, groups
 *     keep no expired records, and work queues keep theirs without a limit
 */
public record Retention(long millis, long bytes, long unconsumedMillis, long unconsumedBytes) {
    public static final long UNLIMITED = Long.MAX_VALUE;

    private static final long MAX_GRACE_MILLIS = 60_000;

    /** Records are kept until they are deleted explicitly. */
    public static final Retention FOREVER = new Retention(UNLIMITED, UNLIMITED, 0, 0);

    public Retention {
        if (millis <= 0 || bytes <= 0 || unconsumedMillis < 0 || unconsumedBytes < 0) {
            throw new IllegalArgumentException("Invalid retention limits: " + millis + " ms, " + bytes + " bytes, "
                    + unconsumedMillis + " ms and " + unconsumedBytes + " bytes for unconsumed records");
        }
    }

    /** Returns whether records never expire. */
    public boolean isForever() {
        return millis == UNLIMITED && bytes == UNLIMITED;
    }

    /** Returns whether these limits certainly keep every record that the others keep. */
    public boolean keepsAllOf(Retention other) {
        return isForever()
                || (millis >= other.millis
                        && bytes >= other.bytes
                        && unconsumedMillis == other.unconsumedMillis
                        && unconsumedBytes == other.unconsumedBytes);
    }

    /**
     * Returns how long an expired record can still be read. A client that has just received the log start has time to
     * read there. It is a sixteenth of the retention time, at most one minute.
     */
    public long graceMillis() {
        return Math.min(MAX_GRACE_MILLIS, millis / 16);
    }

    /** Returns whether an expired record is kept for a group that has not read it yet. */
    public boolean keepsUnconsumed() {
        return unconsumedMillis > 0 || unconsumedBytes > 0;
    }

    /**
     * Returns limits that keep only what a group or queue still needs. Returns these limits if that would shorten the
     * life of a needed record.
     */
    public Retention onlyUnconsumed() {
        Retention needed = ofUnconsumed();
        return keepsUnconsumed() && needed.millis >= millis && needed.bytes >= bytes
                ? new Retention(Math.min(millis, 1_000), bytes, unconsumedMillis, unconsumedBytes)
                : this;
    }

    /** Returns the limits beyond which an expired record is deleted even if a group has not read it. */
    public Retention ofUnconsumed() {
        return new Retention(
                unconsumedMillis == 0 ? UNLIMITED : unconsumedMillis,
                unconsumedBytes == 0 ? UNLIMITED : unconsumedBytes,
                0,
                0);
    }
}
