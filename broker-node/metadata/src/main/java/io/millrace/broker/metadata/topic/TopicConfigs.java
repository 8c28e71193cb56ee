package io.millrace.broker.metadata.topic;

import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicConfig;
import io.millrace.replication.state.Retention;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import org.jspecify.annotations.Nullable;

/**
 * The effective settings of topics on this broker. They are read for each batch and each fetch. So they are cached by
 * what is set, which is the same for most topics. Thread safe.
 */
public final class TopicConfigs {
    /** Maximum number of cached values; beyond it the cache is cleared. */
    private static final int MAX_KNOWN = 1_000;

    private final int maxBatchBytes;
    private final Retention retention;
    private final boolean offloads;
    private final ConcurrentMap<Map<String, String>, TopicConfig> known = new ConcurrentHashMap<>();

    /**
     * @param maxBatchBytes upper limit for all topics
     * @param retention of topics without a setting for it
     * @param offloads likewise
     */
    public TopicConfigs(int maxBatchBytes, Retention retention, boolean offloads) {
        this.maxBatchBytes = maxBatchBytes;
        this.retention = retention;
        this.offloads = offloads;
    }

    /** Creates the settings of a broker on which {@code defaults.offload} has its default. */
    public TopicConfigs(int maxBatchBytes, Retention retention) {
        this(maxBatchBytes, retention, true);
    }

    public TopicConfig of(Topic topic) {
        TopicConfig found = known.get(topic.config());
        if (found != null) {
            return found;
        }
        if (known.size() >= MAX_KNOWN) {
            known.clear();
        }
        TopicConfig effective = TopicConfig.effective(topic.config(), maxBatchBytes, retention, offloads);
        known.put(topic.config(), effective);
        return effective;
    }

    /** Returns the upper limit of a batch for all topics. */
    public int maxBatchBytes() {
        return maxBatchBytes;
    }

    /** Returns the settings of a topic for which nothing is set. */
    public TopicConfig defaults() {
        return TopicConfig.effective(Map.of(), maxBatchBytes, retention, offloads);
    }

    /**
     * Nothing expires during a restore, since the positions and queues that pin records are written after them.
     *
     * @param topic null: the metadata does not contain it, and its records are kept
     */
    public Retention retention(@Nullable Topic topic) {
        return topic == null || topic.isRestoring()
                ? Retention.FOREVER
                : of(topic).retention();
    }
}
