package io.millrace.broker.metrics;

import io.millrace.broker.metadata.quota.QuotaKey;
import io.millrace.broker.metadata.quota.QuotaKind;
import io.millrace.broker.ops.Metrics;
import io.millrace.broker.ops.Metrics.Labelled;
import io.millrace.broker.quota.QuotaAdmin;
import io.millrace.broker.quota.QuotaAdmin.Status;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;

/** Publishes the {@value #MAX_QUOTAS} quotas that are closest to their limits. Runs on one thread. */
public final class QuotaMetrics {
    private static final int MAX_QUOTAS = 200;

    private final QuotaAdmin admin;
    private final Consumer<List<Labelled>> limits;
    private final Consumer<List<Labelled>> used;
    private final Consumer<List<Labelled>> throttled;
    private final Consumer<List<Labelled>> refused;

    public QuotaMetrics(Metrics metrics, QuotaAdmin admin) {
        this.admin = admin;
        limits = metrics.gauges("millrace.quota.limit", "Limit of a quota: bytes per second, bytes or partitions");
        used = metrics.gauges("millrace.quota.used", "Use of a quota in the whole cluster, in the unit of its limit");
        throttled = metrics.counters(
                "millrace.quota.throttled.seconds",
                "Time in which this broker throttled clients because of a rate quota");
        refused = metrics.counters(
                "millrace.quota.refused", "Writes that this broker refused because their namespace was full");
    }

    public void update() {
        List<Status> busiest = admin.busiest(MAX_QUOTAS);
        limits.accept(series(busiest, kind -> true, Status::limit));
        used.accept(series(busiest, kind -> true, QuotaMetrics::used));
        throttled.accept(
                series(busiest, QuotaKind::isRate, one -> admin.quotas().throttledSeconds(one.key())));
        refused.accept(series(busiest, QuotaKind.STORED_BYTES::equals, one ->
                (double) admin.quotas().refusals(one.key().entity().name())));
    }

    private static double used(Status status) {
        return (double) status.used().orElse(0);
    }

    private static List<Labelled> series(List<Status> all, Predicate<QuotaKind> kinds, ToDoubleFunction<Status> value) {
        return all.stream()
                .filter(one -> kinds.test(one.key().kind()))
                .map(one -> new Labelled(labels(one.key()), value.applyAsDouble(one)))
                .toList();
    }

    private static Map<String, String> labels(QuotaKey key) {
        return Map.of(
                "entity",
                key.entity().type().word(),
                "name",
                key.entity().name(),
                "quota",
                key.kind().word());
    }
}
