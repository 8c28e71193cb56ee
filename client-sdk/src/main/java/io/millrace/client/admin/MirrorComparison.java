package io.millrace.client.admin;

import java.util.Locale;
import java.util.OptionalLong;

/**
 * A topic, or a group's progress in a topic, at the source of a link and in this cluster. The offsets are sums over the
 * partitions: of log ends, committed offsets, or a share group's start offsets. They are empty if absent or unknown.
 *
 * @param topic its name in this cluster
 * @param group empty for a topic
 * @param detail what differs, and what to do
 */
public record MirrorComparison(
        Kind kind,
        String topic,
        String group,
        OptionalLong sourceOffset,
        OptionalLong targetOffset,
        State state,
        String detail) {
    /** What is compared. */
    public enum Kind {
        TOPIC,
        CONSUMER_GROUP,
        SHARE_GROUP;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /** The result of the comparison. */
    public enum State {
        /** The sides could not be compared. */
        UNKNOWN,
        EQUAL,
        /** The group has continued in this cluster, or has offsets only here. */
        MOVED,
        /** The link has more to copy. A promotion waits for it. */
        COPYING,
        /** The group has members at the source. A promotion waits until they have left. */
        ACTIVE,
        /** A promotion may lose or repeat records. A group blocks its topic until the difference is accepted. */
        DIFFERENT;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }
}
