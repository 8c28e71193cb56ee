package io.millrace.cli.cluster;

import io.millrace.client.admin.ClusterDescription;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * What the brokers of a cluster require of connections. Pure.
 *
 * @param brokers ids of the brokers by their setting {@code security}; empty: the brokers are too old to report it
 */
public record SecurityLevels(SortedMap<String, List<Integer>> brokers) {
    private static final String ON = "on";
    private static final Map<String, String> NAMES =
            Map.of("off", "open", "brokers", "secured between brokers, open to clients", ON, "secured");

    public static SecurityLevels of(ClusterDescription cluster) {
        return new SecurityLevels(new TreeMap<>(cluster.brokers().stream()
                .filter(broker ->
                        !broker.state().equals("removed") && !broker.security().isEmpty())
                .collect(Collectors.groupingBy(
                        ClusterDescription.Broker::security,
                        Collectors.mapping(ClusterDescription.Broker::id, Collectors.toList())))));
    }

    /** Whether some brokers require less than others: a broker has missed a step, or the step is in progress. */
    public boolean isMixed() {
        return brokers.size() > 1;
    }

    /** Whether every broker requires a login. */
    public boolean isSecured() {
        return brokers.size() == 1 && brokers.containsKey(ON);
    }

    /** Returns a description; empty: it is not known. */
    @Override
    public String toString() {
        return isMixed()
                ? brokers.entrySet().stream()
                        .map(each -> (each.getValue().size() == 1 ? "broker " : "brokers ")
                                + each.getValue().stream().map(String::valueOf).collect(Collectors.joining(", "))
                                + " " + name(each.getKey()))
                        .collect(Collectors.joining("; "))
                : brokers.keySet().stream().map(SecurityLevels::name).collect(Collectors.joining());
    }

    private static String name(String level) {
        return NAMES.getOrDefault(level, level);
    }
}
