package io.millrace.mirror.control;

import com.google.common.collect.Maps;
import io.millrace.mirror.source.MirrorSource;
import io.millrace.mirror.source.SourcePartition;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The ends of the source's partitions, as the controller last saw them. Immutable. */
record SourceEnds(Map<SourcePartition, End> ends) {
    static final SourceEnds NONE = new SourceEnds(Map.of());

    /**
     * @param seenMillis the time of the response
     * @param sinceNanos when this offset was first seen
     * @param quietNanos for how long it had not changed at the time of the response
     */
    record End(long offset, long seenMillis, long sinceNanos, long quietNanos) {}

    SourceEnds {
        ends = Map.copyOf(ends);
    }

    @Nullable
    End of(SourcePartition partition) {
        return ends.get(partition);
    }

    /** Returns 0 for an end that is unknown. */
    long offset(SourcePartition partition) {
        End end = of(partition);
        return end == null ? 0 : end.offset();
    }

    /** Returns the ends after a response. Partitions without a result keep theirs. */
    SourceEnds with(Map<SourcePartition, MirrorSource.Bounds> seen, long nowMillis, long nowNanos) {
        Map<SourcePartition, End> next = new HashMap<>(ends);
        seen.forEach((partition, bounds) -> {
            End before = ends.get(partition);
            long since = before != null && before.offset() == bounds.logEnd() ? before.sinceNanos() : nowNanos;
            next.put(partition, new End(bounds.logEnd(), nowMillis, since, nowNanos - since));
        });
        return new SourceEnds(next);
    }

    /** Returns for how long none of these ends is known to have changed. */
    long quietNanos(Collection<SourcePartition> partitions) {
        return partitions.stream()
                .map(ends::get)
                .mapToLong(end -> end == null ? 0 : end.quietNanos())
                .min()
                .orElse(0);
    }

    /** Returns the sum of a topic's ends; empty: one is unknown. */
    OptionalLong sum(String topic, int partitions) {
        List<End> known = IntStream.range(0, partitions)
                .mapToObj(number -> ends.get(new SourcePartition(topic, number)))
                .filter(Objects::nonNull)
                .toList();
        return known.size() < partitions
                ? OptionalLong.empty()
                : known.stream().mapToLong(End::offset).reduce(Long::sum);
    }

    SourceEnds only(Collection<SourcePartition> partitions) {
        return new SourceEnds(Maps.filterKeys(ends, Set.copyOf(partitions)::contains));
    }
}
