package io.millrace.broker.start;

import io.millrace.broker.core.Core;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metrics.QuotaMetrics;
import io.millrace.broker.quota.UsageReports;
import java.time.Duration;

/** The step that starts the usage reports and the metrics of quotas. */
final class QuotaParts {

    private QuotaParts() {}

    static void start(Host host, Core core, Router router) {
        UsageReports reports = new UsageReports(host.brokerId(), core.quotas().quotas(), core.partitions(), router);
        reports.register();
        QuotaMetrics metrics = new QuotaMetrics(host.metrics(), core.quotas());
        host.newTasks("quota tasks").every("quota-usage", Duration.ZERO, UsageReports.INTERVAL, () -> {
            reports.round();
            metrics.update();
        });
    }
}
