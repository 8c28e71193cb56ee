package io.millrace.client;

import java.util.Map;

/**
 * The partitions that a subscription must read, and their committed positions. Owned by the reader's thread, which
 * alone calls it.
 */
interface PartitionSource {

    /**
     * Updates the partitions that are read to those that must be read, and commits positions when they are due. Does
     * not wait.
     *
     * @return nanoseconds until the next call, if nothing happens before
     * @throws MillraceException if the subscription cannot continue
     */
    long round();

    /**
     * Called when reading has failed: drops the partitions that caused the failure. Returns false if no partition could
     * be dropped for it.
     */
    boolean isSettled(MillraceException failure);

    /**
     * Called when reading has failed: stops the partitions whose offsets are out of range, until their group is reset.
     * A truncation stops none, because it needs no reset: the next member begins at the committed offset.
     * Returns false if there is no such partition, or no group.
     */
    default boolean stopOutOfRange() {
        return false;
    }

    /** Returns the partitions that are stopped, and why. Any thread may call it. */
    default Map<TopicPartition, OffsetOutOfRangeException> stopped() {
        return Map.of();
    }

    /** Called when all handlers have ended: commits the remaining positions and releases the partitions. May wait. */
    void finish();

    /**
     * Returns the number of offsets between positions and ends, as of the last commit interval. Any thread may call it.
     */
    long lag();
}
