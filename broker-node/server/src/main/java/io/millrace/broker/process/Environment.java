package io.millrace.broker.process;

import io.millrace.broker.cluster.Uptime;
import io.millrace.objects.StoreSettings;
import io.millrace.objects.store.ObjectStore;
import io.millrace.storage.FailStop;
import io.millrace.time.Time;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.DoubleSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * What a broker takes from its environment: time, randomness, and the action that ends the process.
 *
 * @param time by which records, sessions and other state of the broker expire
 * @param nanos a monotonic clock, for deadlines and measurements
 * @param random for ids; used by many threads
 * @param failStop called when durability can no longer be guaranteed; in a process of its own it halts the process
 * @param usableBytes of the file system that a directory is on
 * @param uptime of the machine, which measures outages; null where it is not known
 * @param objectStores opens the object store, with the credentials of the process
 * @param cpuUsage as {@link CpuUsage} measures it; 1 where it is not known
 */
public record Environment(
        Time time,
        LongSupplier nanos,
        RandomGenerator random,
        FailStop failStop,
        ToLongFunction<Path> usableBytes,
        long pid,
        Supplier<@Nullable Uptime> uptime,
        Function<StoreSettings, ObjectStore> objectStores,
        DoubleSupplier cpuUsage) {
    /** Creates the environment of a machine whose uptime and CPU usage are not known, and that has no credentials for S3. */
    public Environment(
            Time time,
            LongSupplier nanos,
            RandomGenerator random,
            FailStop failStop,
            ToLongFunction<Path> usableBytes,
            long pid) {
        this(time, nanos, random, failStop, usableBytes, pid, () -> null, settings -> settings.open(Map.of()), () -> 1);
    }
}
