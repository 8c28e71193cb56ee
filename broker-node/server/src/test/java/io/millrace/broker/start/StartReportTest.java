package io.millrace.broker.start;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.cluster.Address;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** When a service manager learns that the start is complete. */
class StartReportTest {
    private static final Address RUNNING = new Address("running", 7072);
    private static final Address STOPPED = new Address("stopped", 7072);

    private final AtomicLong nanos = new AtomicLong();
    private final List<String> sent = new ArrayList<>();
    private final StartReport report = new StartReport(List::of, RUNNING::equals, nanos::get);

    private boolean reportLater() {
        nanos.addAndGet(StartReport.PATIENCE.toNanos());
        return report.report(sent::addAll);
    }

    @Test
    void waitsForAllStepsAndForTheCatchUp() {
        assertThat(reportLater()).isFalse();
        report.started(() -> List.of("shard/1 lags"));
        assertThat(reportLater()).isFalse();
        assertThat(reportLater()).isFalse();
        report.started(List::of);
        assertThat(reportLater()).isTrue();

        assertThat(sent)
                .containsExactly("STATUS=Starting", "STATUS=Starting: shard/1 lags", "READY=1", "STATUS=Started");
    }

    @Test
    void waitsOnlyBrieflyWhileAnotherBrokerIsStopped() {
        reportLater();
        report.waitsFor(() -> List.of(RUNNING, STOPPED));
        report.report(sent::addAll);
        assertThat(sent).doesNotContain("READY=1");

        assertThat(reportLater()).isFalse();
        assertThat(sent).contains("READY=1");
    }

    @Test
    void waitsOnlyBrieflyForTheOperator() {
        report.waitsForOperator();
        report.report(sent::addAll);
        assertThat(sent).doesNotContain("READY=1");

        assertThat(reportLater()).isFalse();
        assertThat(sent).contains("READY=1");
    }

    @Test
    void reportsNoSuccessIfRunningBrokersRejectThisOne() {
        report.waitsFor(() -> List.of(RUNNING));
        reportLater();

        assertThat(sent).containsExactly("STATUS=Starting: waiting for the brokers [running:7072]");
    }

    @Test
    void repeatsANotificationThatFailed() {
        report.started(List::of);
        assertThatThrownBy(() -> report.report(state -> {
                    throw new IllegalStateException("lost");
                }))
                .hasMessage("lost");

        assertThat(reportLater()).isTrue();
        assertThat(sent).contains("READY=1");
    }
}
