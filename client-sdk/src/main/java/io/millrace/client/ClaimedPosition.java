package io.millrace.client;

/**
 * The result of claiming a partition for a group.
 *
 * @param position the next offset to read
 * @param ownerEpoch the new owner epoch; fetches and commits with an older one fail
 * @param lostFrom retention deleted {@code [lostFrom, lostTo)} before the group read it; equal to {@code lostTo} if
 *     nothing was lost
 */
public record ClaimedPosition(long position, long ownerEpoch, long logStart, long logEnd, long lostFrom, long lostTo) {

    public long lostRecords() {
        return Math.max(0, lostTo - lostFrom);
    }
}
