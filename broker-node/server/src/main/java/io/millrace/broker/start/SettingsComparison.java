package io.millrace.broker.start;

import io.millrace.broker.config.Setting;
import io.millrace.broker.config.Settings;
import io.millrace.broker.ops.Metrics;
import io.millrace.broker.ops.NewProblems;
import io.millrace.broker.settings.ClusterSettings;
import io.millrace.broker.settings.SettingDifference;
import io.millrace.broker.settings.SettingsSurvey;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts the comparison of the cluster-wide settings, and reports differences in the log and the metrics. */
final class SettingsComparison {
    private static final Logger LOG = LoggerFactory.getLogger(SettingsComparison.class);

    private SettingsComparison() {}

    static void start(Host host, ClusterRole role) {
        ClusterSettings settings = host.clusterSettings();
        SettingsSurvey survey = new SettingsSurvey(role.router(), role::isCurrent, settings);
        NewProblems problems = new NewProblems();
        Consumer<List<Metrics.Labelled>> gauges = host.metrics()
                .gauges("millrace.setting.differs", "1 if the brokers have different values of a cluster-wide setting");
        host.newTasks("settings comparison").every("settings-comparison", Duration.ZERO, SettingsSurvey.TICK, () -> {
            survey.tick();
            List<SettingDifference> differences = settings.differences();
            List<String> keys = differences.stream().map(SettingDifference::key).toList();
            gauges.accept(Settings.allClusterWide().stream()
                    .map(Setting::key)
                    .map(key -> new Metrics.Labelled(Map.of("setting", key), keys.contains(key) ? 1 : 0))
                    .toList());
            problems.of(differences.stream().map(SettingDifference::message).toList())
                    .forEach(message -> LOG.warn("The setting {}. Use the same value on all brokers.", message));
        });
    }
}
