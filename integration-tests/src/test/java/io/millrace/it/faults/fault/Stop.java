package io.millrace.it.faults.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.it.cluster.ForkedBroker;
import io.millrace.it.cluster.ForkedCluster;
import java.time.Duration;

/** Shuts a broker down cleanly. */
public record Stop() implements Fault {
    @Override
    public Repair inject(Target target) {
        ForkedCluster cluster = target.cluster();
        int broker = target.broker();
        // During the startup, the signal may reach a command of the launcher script, which has other exit codes.
        boolean hadStarted = cluster.hasStarted(broker);
        cluster.stop(broker);
        if (hadStarted) {
            assertThat(cluster.awaitEnd(broker, Duration.ZERO))
                    .as("the exit code of broker %d", broker)
                    .isEqualTo(ForkedBroker.ENDED_BY_SIGTERM);
        }
        return () -> cluster.restart(broker);
    }
}
