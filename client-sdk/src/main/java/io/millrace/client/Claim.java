package io.millrace.client;

import io.millrace.replay.Bookmarks;
import io.millrace.replay.CompactionGaps;
import io.millrace.replay.Span;
import io.millrace.v1.ClaimResult;
import io.millrace.v1.Horizon;
import io.millrace.v1.Mark;

/** A claimed position, with the horizon that a reader of a compacted topic takes over from its group. */
record Claim(ClaimedPosition claimed, Horizon horizon) {
    static Claim of(ClaimResult result) {
        return new Claim(
                new ClaimedPosition(
                        result.getPosition(),
                        result.getOwnerEpoch(),
                        result.getLogStart(),
                        result.getLogEnd(),
                        result.getLostFrom(),
                        result.getLostTo()),
                result.getHorizon());
    }

    Mark mark() {
        return CompactionGaps.marked(Bookmarks.mark(claimed.position(), -1), horizon);
    }

    Span endless(int partition) {
        return Span.endless(partition, claimed.position(), horizon);
    }
}
