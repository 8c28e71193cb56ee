package io.millrace.broker.start;

import io.millrace.broker.core.Core;
import io.millrace.broker.leader.LeaderClient;
import io.millrace.broker.metrics.QuotaMetrics;
import io.millrace.broker.quota.UsageReports;
import io.millrace.time.Time;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The step that starts the usage reports and the metrics of quotas. */
final class QuotaParts {
    private static final Logger LOG = LoggerFactory.getLogger(QuotaParts.class);
    private static final int REPORT_THREADS = 8;

    private QuotaParts() {}

    static void start(Host host, Core core, LeaderClient leaders) {
        UsageReports reports = new UsageReports(
                host.brokerId(),
                core.quotas().quotas(),
                core.partitions(),
                leaders,
                host.parts().pool("quota-reports", REPORT_THREADS));
        reports.register();
        QuotaMetrics metrics = new QuotaMetrics(host.metrics(), core.quotas());
        Runnable round = () -> {
            try {
                reports.round();
                metrics.update();
            } catch (RuntimeException e) {
                LOG.error("Failed to measure the quota usage; will retry", e);
            }
        };
        var unused = host.parts()
                .stateThread("quotas", Time.system())
                .scheduleWithFixedDelay(round, 0, UsageReports.INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    }
}
