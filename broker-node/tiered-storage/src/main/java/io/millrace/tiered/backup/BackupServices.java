package io.millrace.tiered.backup;

import io.millrace.broker.metadata.routing.Router;
import io.millrace.tiered.repository.Repositories;
import java.time.Duration;
import java.time.InstantSource;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/**
 * What the coordination of backups uses.
 *
 * @param lateWrites how long after its request an object can still appear in the store
 */
public record BackupServices(
        Repositories repositories,
        Router router,
        Duration interval,
        Duration retention,
        Duration verifyInterval,
        Duration lateWrites,
        RandomGenerator random,
        LongSupplier nanos,
        InstantSource clock) {
    long now() {
        return nanos.getAsLong();
    }

    long wallMillis() {
        return clock.millis();
    }
}
