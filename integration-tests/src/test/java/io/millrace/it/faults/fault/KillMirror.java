package io.millrace.it.faults.fault;

import static org.assertj.core.api.Assertions.assertThat;

/** Ends the mirror broker with {@code kill -9}. */
public record KillMirror() implements Fault {
    @Override
    public Repair inject(Target target) {
        assertThat(target.round().mirror().process().isAlive())
                .as("the mirror is running")
                .isTrue();
        target.round().mirror().kill();
        return target.round()::restartMirror;
    }
}
