package io.millrace.broker.metadata.layout;

import java.util.Locale;

/** Whether the balancer may move the partitions of a topic, and if not, why. The names are those of the stored enum. */
public enum Balance {
    /** The topic is older than formats 3, so it may be colocated with another one without a record of it. */
    UPGRADED,
    ON,
    /** An operator has excluded the topic. */
    OFF,
    /** An atomic write has relied on partitions that share a shard without being colocated. */
    ATOMIC_WRITE;

    /** Returns the name in the public API. */
    public String text() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
