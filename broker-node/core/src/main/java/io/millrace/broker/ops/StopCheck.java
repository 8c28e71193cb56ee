package io.millrace.broker.ops;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.error.ErrorCode;
import io.millrace.protocol.Faults;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Checks whether a broker can stop. It queries the brokers until the {@link StopEvidence} suffices, and therefore blocks
 * for up to four seconds. Thread safe.
 *
 * @param isCurrent whether the image is up to date
 */
public record StopCheck(
        ClusterHealth health, Supplier<ClusterImage> image, BooleanSupplier isCurrent, LongSupplier nanos) {
    /** The follower of an idle shard confirms its log with the next heartbeat, which comes within half a second. */
    private static final long PATIENCE_MILLIS = 1_500;

    private static final long PAUSE_MILLIS = 200;

    public static StopCheck of(Partitions partitions, ClusterHealth health, LongSupplier nanos) {
        return new StopCheck(health, partitions::image, partitions::isCurrent, nanos);
    }

    /** Checks all shards. Faults: UNKNOWN_BROKER. */
    public StopVerdict check(int broker) {
        return check(broker, shard -> true);
    }

    /** Checks the selected shards. Faults: UNKNOWN_BROKER. */
    public StopVerdict check(int broker, Predicate<ShardEntry> isSelected) {
        if (isCurrent.getAsBoolean() && !image.get().brokers().containsKey(broker)) {
            throw Faults.failed(
                    ErrorCode.UNKNOWN_BROKER,
                    "broker/" + broker,
                    "Broker " + broker + " is not in the cluster. `millrace cluster status` lists the brokers.");
        }
        long startNanos = nanos.getAsLong();
        ClusterHealth.View first = health.look();
        StopEvidence evidence = new StopEvidence(first, first, 0);
        while (true) {
            StopVerdict verdict = verdict(broker, isSelected, evidence);
            if (verdict.canStop() || evidence.elapsedMillis() >= PATIENCE_MILLIS || !pause()) {
                return verdict;
            }
            long elapsedMillis = TimeUnit.NANOSECONDS.toMillis(nanos.getAsLong() - startNanos);
            evidence = new StopEvidence(first, health.look(), elapsedMillis);
        }
    }

    private StopVerdict verdict(int broker, Predicate<ShardEntry> isSelected, StopEvidence evidence) {
        boolean knowsAllShards = isCurrent.getAsBoolean();
        List<StopVerdict.Obstacle> obstacles = image.get().shards().values().stream()
                .filter(shard -> shard.state() != ShardEntry.State.CREATING && isSelected.test(shard))
                .sorted(Comparator.comparingInt(ShardEntry::id))
                .flatMap(
                        shard -> evidence
                                .obstacle(shard.id(), broker)
                                .map(reason -> new StopVerdict.Obstacle(shard.id(), reason))
                                .stream())
                .toList();
        return new StopVerdict(
                broker,
                knowsAllShards || !obstacles.isEmpty()
                        ? obstacles
                        : List.of(new StopVerdict.Obstacle(
                                ShardEntry.METADATA_SHARD,
                                "the metadata of the responding broker may be out of date")));
    }

    /** Returns false if the thread was interrupted. */
    private static boolean pause() {
        try {
            TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
