package io.millrace.broker.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

final class SilentBrokersTest {
    private final List<Integer> notified = new ArrayList<>();

    @Test
    void aSilentBrokerIsReportedAgainAfterEachChangeOfALeaderUntilItResponds() {
        SilentBrokers brokers = new SilentBrokers(Runnable::run);
        brokers.listen(notified::add);
        brokers.leaderChanged();
        assertThat(notified).isEmpty();

        brokers.silent(2);
        assertThat(notified).containsExactly(2);

        brokers.leaderChanged();
        assertThat(notified).containsExactly(2, 2);

        brokers.connected(2);
        brokers.leaderChanged();
        assertThat(notified).containsExactly(2, 2);
    }

    @Test
    void aChangeOfALeaderDuringTheStopIsIgnored() {
        SilentBrokers brokers = new SilentBrokers(task -> {
            throw new RejectedExecutionException();
        });
        brokers.listen(notified::add);
        brokers.silent(2);

        brokers.leaderChanged();

        assertThat(notified).containsExactly(2);
    }
}
