package io.millrace.broker.metadata.link;

import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The relation of a topic to the topic that it is, or was, a copy of. Immutable.
 *
 * @param link empty: the topic was promoted, and its link deleted
 * @param reason why the state is FAILED; else empty
 */
public record Mirror(String link, Origin origin, State state, String reason) {
    /** Longer reasons are cut. */
    public static final int MAX_REASON_LENGTH = 1_000;

    /** MIRRORING ↔ FAILED, and from either → PROMOTING → PROMOTED. */
    public enum State {
        MIRRORING,
        FAILED,
        PROMOTING,
        PROMOTED
    }

    /**
     * The source's topic.
     *
     * @param topicId null: the source has no topic ids
     */
    public record Origin(String clusterId, @Nullable UUID topicId, String name) {}

    public Mirror in(State next, String why) {
        return new Mirror(link, origin, next, why);
    }
}
