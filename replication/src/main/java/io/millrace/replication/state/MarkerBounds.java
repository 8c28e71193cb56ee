package io.millrace.replication.state;

/**
 * Where the newest transaction markers of a partition are. Reads above them need no filter.
 *
 * @param runStart offset of the first marker in the newest run of adjacent markers
 * @param end offset after the newest marker; 0: there is none
 * @param abortedEnd offset after the newest abort marker; 0: there is none
 */
public record MarkerBounds(long runStart, long end, long abortedEnd) {
    public static final MarkerBounds NONE = new MarkerBounds(0, 0, 0);

    MarkerBounds after(long offset, boolean aborts) {
        return new MarkerBounds(offset == end ? runStart : offset, offset + 1, aborts ? offset + 1 : abortedEnd);
    }
}
