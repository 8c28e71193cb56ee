package io.millrace.broker.start;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class SingleBrokerBootstrapTest {
    private final AtomicLong nanos = new AtomicLong();
    private final Semaphore elected = new Semaphore(3);
    private final Queue<ErrorCode> failures = new ArrayDeque<>();

    @Test
    void retriesAChangeThatLostItsLeader() {
        failures.addAll(List.of(ErrorCode.UNKNOWN_OUTCOME, ErrorCode.NOT_LEADER));
        SingleBrokerBootstrap.retry(nanos::get, elected, () -> change(1));
        assertThat(failures).isEmpty();
    }

    @Test
    void doesNotRetryARefusal() {
        failures.add(ErrorCode.INVALID_REQUEST);
        assertThatThrownBy(() -> SingleBrokerBootstrap.retry(nanos::get, elected, () -> change(1)))
                .isInstanceOf(FaultException.class);
    }

    @Test
    void stopsRetryingAfterItsTimeout() {
        failures.addAll(List.of(ErrorCode.NOT_LEADER, ErrorCode.NOT_LEADER, ErrorCode.NOT_LEADER));
        assertThatThrownBy(() -> SingleBrokerBootstrap.retry(nanos::get, elected, () -> change(20)))
                .isInstanceOf(FaultException.class);
        assertThat(failures).hasSize(1);
    }

    private void change(int seconds) {
        nanos.addAndGet(TimeUnit.SECONDS.toNanos(seconds));
        ErrorCode failure = failures.poll();
        if (failure != null) {
            throw Fault.of(failure, "shard/0", "The change failed.").asException();
        }
    }
}
