package io.millrace.cli.resume;

import java.util.HashMap;
import java.util.Map;

/**
 * What a topic still has of the records that an import has stored.
 *
 * @param spans the offsets that remain, without the partitions that have lost their newest records
 * @param areTrimmed whether the log start of a partition has passed some of the records
 * @param areLost whether a partition has lost some of them from its end
 */
record Remains(Map<Integer, Span> spans, boolean areTrimmed, boolean areLost) {
    static Remains of(Map<Integer, Span> stored, Map<Integer, Span> bounds, Target target) {
        Map<Integer, Span> spans = new HashMap<>();
        boolean areTrimmed = false;
        boolean areLost = false;
        for (Map.Entry<Integer, Span> each : stored.entrySet()) {
            Span span = each.getValue();
            Span log = bounds.getOrDefault(each.getKey(), new Span(0, 0));
            areTrimmed |= span.from() < log.from();
            if (span.to() <= log.from()) {
                continue;
            }
            if (span.to() > log.to() || target.isSkipped(each.getKey(), span.to() - 1)) {
                areLost = true;
            } else {
                spans.put(each.getKey(), new Span(Math.max(span.from(), log.from()), span.to()));
            }
        }
        return new Remains(spans, areTrimmed, areLost);
    }

    /** Returns a clause that says how records were removed; empty: none was. */
    String problem() {
        if (areLost) {
            return "records that it has stored were lost since, in a restore or a recovery";
        }
        return areTrimmed ? "records that it has stored were deleted since, by a trim or by retention" : "";
    }
}
