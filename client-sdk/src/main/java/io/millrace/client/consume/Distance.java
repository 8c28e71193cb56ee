package io.millrace.client.consume;

import java.util.Collection;

/** How many offsets the spans of some partitions have, and how many of them are not read yet. */
public record Distance(long total, long remaining, boolean isCaughtUp, boolean startHasRisen) {
    static Distance of(Collection<PartitionFetch> partitions) {
        long total = 0;
        long remaining = 0;
        boolean isCaughtUp = true;
        boolean startHasRisen = false;
        for (PartitionFetch each : partitions) {
            long end = each.span().to().getNext();
            total += Math.max(
                    0, end - Math.min(each.position(), each.span().from().getNext()));
            remaining += Math.max(0, end - each.position());
            isCaughtUp &= each.hasReachedEnd();
            startHasRisen |= each.startHasRisen();
        }
        return new Distance(total, remaining, isCaughtUp, startHasRisen);
    }
}
