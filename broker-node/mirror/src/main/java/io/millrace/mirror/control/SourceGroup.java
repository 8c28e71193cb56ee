package io.millrace.mirror.control;

import com.google.common.collect.ImmutableTable;
import io.millrace.mirror.source.MirrorSource.Committed;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A group at the source. Immutable.
 *
 * @param isListed false: it does not exist, is hidden from the link's user, or has no coordinator
 * @param offsets by topic and partition number; null: they could not be read
 * @param assigned the topics that its members consume
 * @param seenTopics the topics in which the link has seen it; null: it has never been read
 * @param problem why its offsets or members could not be read; empty: they were
 */
record SourceGroup(
        boolean isShare,
        boolean isListed,
        @Nullable ImmutableTable<String, Integer, Committed> offsets,
        Set<String> assigned,
        @Nullable Set<String> seenTopics,
        String problem) {

    Map<Integer, Committed> offsetsIn(String topic) {
        return offsets == null ? Map.of() : offsets.row(topic);
    }

    boolean wasSeenIn(String topic) {
        return seenTopics != null && seenTopics.contains(topic);
    }

    /** Whether the source has confirmed that it has nothing of the group. */
    boolean isAbsent() {
        return !isListed && offsets != null && offsets.isEmpty();
    }
}
