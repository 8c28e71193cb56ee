package io.millrace.broker.settings;

import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.config.Settings;
import io.millrace.management.BrokerDetails.SettingValue;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The cluster-wide settings of this broker, compared with those that {@link SettingsSurvey} has received from the
 * others. A leader deletes on all replicas, so one broker with a lower retention must not decide for the cluster.
 * Nothing is stored. Thread safe.
 */
public final class ClusterSettings {
    private final int self;
    private final Map<String, String> own;
    private final RetentionSettings ownRetention;
    private volatile Comparison comparison;

    private record Comparison(RetentionSettings retention, List<SettingDifference> differences, boolean isComplete) {}

    public ClusterSettings(BrokerConfig config) {
        this.self = config.cluster().brokerId();
        this.own =
                config.shown().stream().collect(Collectors.toUnmodifiableMap(SettingValue::key, SettingValue::value));
        this.ownRetention = RetentionSettings.of(config);
        this.comparison = new Comparison(ownRetention, List.of(), config.peers().isStandalone());
    }

    /** Returns the values that keep the most, among those that are known. They are shown, and given to new queues. */
    public RetentionSettings retention() {
        return comparison.retention();
    }

    /** Returns the values by which data may be deleted now. Nothing expires before the first comparison is complete. */
    public RetentionSettings forDeletion() {
        Comparison now = comparison;
        return now.isComplete() ? now.retention() : RetentionSettings.UNLIMITED;
    }

    public List<SettingDifference> differences() {
        return comparison.differences();
    }

    /**
     * Replaces the settings of the other brokers. Called by one thread.
     *
     * @param others the values of each broker, by their keys
     * @param isComplete whether every broker has responded or timed out; that has to be so only once
     */
    void update(Map<Integer, Map<String, String>> others, boolean isComplete) {
        RetentionSettings retention = ownRetention;
        for (Map<String, String> other : others.values()) {
            retention = retention.raisedTo(other);
        }
        SortedMap<Integer, Map<String, String>> all = new TreeMap<>(others);
        all.put(self, own);
        comparison = new Comparison(
                retention,
                Settings.allClusterWide().stream()
                        .flatMap(setting -> SettingDifference.find(setting, all).stream())
                        .toList(),
                isComplete || comparison.isComplete());
    }
}
