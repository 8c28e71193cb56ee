package io.millrace.broker.settings;

import io.millrace.broker.config.Setting;
import io.millrace.broker.config.Settings;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.internal.v1.ConfigurationRequest;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.v1.BrokerSetting;
import io.millrace.v1.DescribeBrokerResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Queries the other brokers for their cluster-wide settings. Used by one thread; blocks.
 *
 * <p>Settings change only at a restart. So a broker is queried when it becomes reachable, and its answer is valid while
 * it stays so. In case a restart went unnoticed, the brokers are also queried in turn, at a rate that does not depend on
 * their number.
 *
 * <p>A broker that is unreachable for a minute no longer counts. That time is counted in ticks, and only while this broker
 * follows the metadata's leader. So a broker that was frozen or cut off does not discard the values of all others. A
 * reachable broker counts even if it fails the query, because it still replicates the deletions of this one.
 */
public final class SettingsSurvey {
    /** The interval in which {@link #tick} is called. */
    public static final Duration TICK = Duration.ofMillis(500);

    static final long SILENT_TICKS = Duration.ofMinutes(1).dividedBy(TICK);
    static final long REFRESH_TICKS = Duration.ofSeconds(5).dividedBy(TICK);

    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final ConfigurationRequest REQUEST = ConfigurationRequest.newBuilder()
            .addAllKeys(Settings.allClusterWide().stream().map(Setting::key).toList())
            .build();

    private final Router router;
    private final BooleanSupplier isCurrent;
    private final ClusterSettings settings;
    private final NavigableMap<Integer, Other> others = new TreeMap<>();
    private Map<Integer, Map<String, String>> published = Map.of();
    private boolean wasComplete;
    private long ticks;
    private int lastRefreshed;

    /** What is known of another broker. */
    private static final class Other {
        private @Nullable Map<String, String> values;

        /** Whether the broker has been reachable ever since it sent the values. */
        private boolean isConfirmed;

        private long silentTicks;

        void answered(ItemResult<DescribeBrokerResponse> result) {
            isConfirmed = result.fault() == null;
            if (isConfirmed) {
                values = result.get().getSettingsList().stream()
                        .collect(Collectors.toMap(BrokerSetting::getKey, BrokerSetting::getValue));
                silentTicks = 0;
            }
        }

        boolean isAwaited() {
            return values == null && silentTicks < SILENT_TICKS;
        }
    }

    /** @param isCurrent whether this broker has the newest metadata, and so knows all members */
    public SettingsSurvey(Router router, BooleanSupplier isCurrent, ClusterSettings settings) {
        this.router = router;
        this.isCurrent = isCurrent;
        this.settings = settings;
    }

    public void tick() {
        boolean knowsMembers = isCurrent.getAsBoolean();
        List<Integer> members =
                router.members().stream().filter(id -> !router.isLocal(id)).toList();
        others.keySet().retainAll(members);
        members.forEach(id -> others.computeIfAbsent(id, any -> new Other()));
        List<Integer> due = due();
        if (!due.isEmpty()) {
            router.callBrokers(due, PeerServiceGrpc.getConfigurationMethod(), REQUEST, TIMEOUT)
                    .forEach((id, result) ->
                            Objects.requireNonNull(others.get(id)).answered(result));
        }
        others.forEach((id, other) -> {
            if (knowsMembers && !router.isReachable(id) && ++other.silentTicks >= SILENT_TICKS) {
                other.values = null;
            }
        });
        publish(knowsMembers && others.values().stream().noneMatch(Other::isAwaited));
    }

    private List<Integer> due() {
        boolean isRefreshDue = ++ticks % REFRESH_TICKS == 0 && !others.isEmpty();
        if (isRefreshDue) {
            lastRefreshed = Objects.requireNonNullElse(others.higherKey(lastRefreshed), others.firstKey());
        }
        List<Integer> due = new ArrayList<>();
        others.forEach((id, other) -> {
            if (!router.isReachable(id)) {
                other.isConfirmed = false;
            } else if (!other.isConfirmed || (isRefreshDue && id == lastRefreshed)) {
                due.add(id);
            }
        });
        return due;
    }

    private void publish(boolean isComplete) {
        Map<Integer, Map<String, String>> known = new HashMap<>();
        others.forEach((id, other) -> {
            if (other.values != null) {
                known.put(id, other.values);
            }
        });
        if (isComplete != wasComplete || !known.equals(published)) {
            settings.update(known, isComplete);
            published = known;
            wasComplete = isComplete;
        }
    }
}
