package io.millrace.it.faults.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.it.faults.testbed.Waits;

/** Kills and restarts random brokers in quick succession, so that some are killed during their recovery. */
public record RestartStorm() implements Fault {
    @Override
    public Repair inject(Target target) {
        for (int i = 0; i < 5; i++) {
            int broker = 1 + target.random().nextInt(target.cluster().size());
            target.note("restarting broker " + broker);
            target.round().countDisruption();
            assertThat(target.cluster().isAlive(broker))
                    .as("broker %d is running", broker)
                    .isTrue();
            target.cluster().kill(broker);
            target.cluster().restart(broker);
            Waits.pause(target.random().nextInt(2_000));
        }
        return () -> {};
    }
}
