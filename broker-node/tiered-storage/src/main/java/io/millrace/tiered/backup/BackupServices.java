package io.millrace.tiered.backup;

import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.topic.TopicConfigs;
import io.millrace.tiered.repository.OverlappedReads;
import io.millrace.tiered.repository.Repositories;
import java.time.Duration;
import java.time.InstantSource;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * What the coordination of backups uses.
 *
 * @param retention of restore points, as the status shows it
 * @param expiry the age at which restore points are deleted now, which is at least the retention
 * @param lateWrites how long after its request an object can still appear in the store
 */
public record BackupServices(
        Repositories repositories,
        OverlappedReads requests,
        Router router,
        Duration interval,
        Supplier<Duration> retention,
        Supplier<Duration> expiry,
        TopicConfigs configs,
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
