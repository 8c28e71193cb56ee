package io.millrace.broker.metadata.topic;

import io.millrace.broker.config.Settings.Offload;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicConfig;
import io.millrace.broker.settings.ClusterSettings;
import io.millrace.replication.state.Retention;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The effective settings of topics on this broker. They are read for each batch and each fetch. So they are cached by
 * what is set, which is the same for most topics. Thread safe.
 */
public final class TopicConfigs {
    /** Maximum number of cached values; beyond it the cache is cleared. */
    private static final int MAX_KNOWN = 1_000;

    private final int maxBatchBytes;
    private final Supplier<Retention> retention;
    private final Supplier<Retention> deleting;
    private final Offload offload;
    private volatile Cache cache;

    /** The effective settings that follow from one default retention. */
    private record Cache(Retention retention, ConcurrentMap<Map<String, String>, TopicConfig> known) {
        Cache(Retention retention) {
            this(retention, new ConcurrentHashMap<>());
        }
    }

    /**
     * @param maxBatchBytes upper limit for all topics
     * @param cluster has the retention of topics without a setting for it
     * @param offload applies to topics without a setting for it
     */
    public TopicConfigs(int maxBatchBytes, ClusterSettings cluster, Offload offload) {
        this(
                maxBatchBytes,
                () -> cluster.retention().topics(),
                () -> cluster.forDeletion().topics(),
                offload);
    }

    /** Creates the settings with a default retention that never changes. */
    public TopicConfigs(int maxBatchBytes, Retention retention, Offload offload) {
        this(maxBatchBytes, () -> retention, () -> retention, offload);
    }

    private TopicConfigs(
            int maxBatchBytes, Supplier<Retention> retention, Supplier<Retention> deleting, Offload offload) {
        this.deleting = deleting;
        this.cache = new Cache(retention.get());
        this.maxBatchBytes = maxBatchBytes;
        this.retention = retention;
        this.offload = offload;
    }

    /** Creates the settings of a broker on which {@code defaults.offload} has its default. */
    public TopicConfigs(int maxBatchBytes, Retention retention) {
        this(maxBatchBytes, retention, Offload.AUTO);
    }

    public TopicConfig of(Topic topic) {
        return of(topic, cache());
    }

    private Cache cache() {
        Cache found = cache;
        Retention now = retention.get();
        if (!found.retention().equals(now)) {
            found = new Cache(now);
            cache = found;
        }
        return found;
    }

    private TopicConfig of(Topic topic, Cache cached) {
        Map<Map<String, String>, TopicConfig> known = cached.known();
        TopicConfig found = known.get(topic.config());
        if (found != null) {
            return found;
        }
        if (known.size() >= MAX_KNOWN) {
            known.clear();
        }
        TopicConfig effective = TopicConfig.effective(topic.config(), maxBatchBytes, cached.retention(), offload);
        known.put(topic.config(), effective);
        return effective;
    }

    /** Returns the upper limit of a batch for all topics. */
    public int maxBatchBytes() {
        return maxBatchBytes;
    }

    /** Returns the settings of a topic for which nothing is set. */
    public TopicConfig defaults() {
        return TopicConfig.effective(Map.of(), maxBatchBytes, retention.get(), offload);
    }

    /**
     * Returns the limits by which records expire now. Nothing expires during a restore, since the positions and queues
     * that pin records are written after them. Nothing expires by a default that the cluster has not compared yet.
     *
     * @param topic null: the metadata does not contain it, and its records are kept
     */
    public Retention retention(@Nullable Topic topic) {
        if (topic == null || topic.isRestoring()) {
            return Retention.FOREVER;
        }
        Retention defaults = deleting.get();
        Cache cached = cache();
        TopicConfig config = defaults.equals(cached.retention())
                ? of(topic, cached)
                : TopicConfig.effective(topic.config(), maxBatchBytes, defaults, offload);
        return config.retention();
    }
}
