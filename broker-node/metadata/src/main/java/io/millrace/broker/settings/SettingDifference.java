package io.millrace.broker.settings;

import io.millrace.broker.config.Setting;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Collectors;

/**
 * A cluster-wide setting that has different values.
 *
 * @param message names the setting, each value, and the brokers that have it
 */
public record SettingDifference(String key, String message) {
    /** Compares the meaning of the values, so {@code 1d} equals {@code 24h}. Brokers without the setting are left out. */
    static <T extends Comparable<? super T>> Optional<SettingDifference> find(
            Setting<T> setting, SortedMap<Integer, Map<String, String>> brokers) {
        Map<T, List<String>> byValue = new LinkedHashMap<>();
        brokers.forEach((id, values) -> setting.in(values)
                .ifPresent(value ->
                        byValue.computeIfAbsent(value, any -> new ArrayList<>()).add(id.toString())));
        if (byValue.size() < 2) {
            return Optional.empty();
        }
        String values = byValue.entrySet().stream()
                .map(one -> "'" + setting.print(one.getKey()) + "' on "
                        + (one.getValue().size() == 1 ? "broker " : "brokers ") + String.join(", ", one.getValue()))
                .collect(Collectors.joining("; "));
        return Optional.of(
                new SettingDifference(setting.key(), setting.key() + " differs between the brokers: " + values));
    }
}
