package io.millrace.client.admin;

import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * A topic that a link mirrors, has mirrored, or would mirror.
 *
 * @param name in this cluster
 * @param lag the number of offsets that the source had, when it last responded, and that are not copied yet
 * @param behindMillis the time since all partitions were last caught up; it grows while the source does not respond
 * @param groups the number of groups with copied offsets
 * @param problem what stops or endangers the copy, or what was lost; empty: nothing
 * @param skippedSettings the source's settings that are not copied
 * @param partitions sorted by number; empty in the description of a whole link
 * @param comparisons the topic and its groups at both sides; empty once it is promoted
 */
public record MirrorTopic(
        String name,
        String sourceName,
        State state,
        int partitionCount,
        OptionalLong lag,
        OptionalLong behindMillis,
        int groups,
        String problem,
        List<String> skippedSettings,
        List<Partition> partitions,
        List<MirrorComparison> comparisons) {

    /** Who writes to the topic. */
    public enum State {
        /** The link has not created the topic: not yet, or because of a problem. */
        PENDING,
        /** Only the link writes to the topic. */
        MIRRORING,
        /** The copy has stopped because of a problem. The topic keeps its records. */
        FAILED,
        /** The topic is becoming writable. This cannot be undone. */
        PROMOTING,
        /** Clients write to the topic, and the link no longer does. */
        PROMOTED;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * How far a partition is copied.
     *
     * @param logEnd empty if the partition's leader did not respond
     * @param sourceEnd the source's log end at the time {@code sourceSeen}; empty if it has never responded
     * @param promotionOffset the log end at the promotion or failover; the source's records from there on are not in this
     *     cluster
     * @param problem why the partition is not copied, or what it lacks; empty: nothing
     */
    public record Partition(
            int partition,
            OptionalLong logEnd,
            OptionalLong sourceEnd,
            @Nullable Instant sourceSeen,
            OptionalLong promotionOffset,
            String problem) {}
}
