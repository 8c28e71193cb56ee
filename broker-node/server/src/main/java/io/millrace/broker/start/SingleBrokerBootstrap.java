package io.millrace.broker.start;

import io.millrace.broker.member.OwnReplicas;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a standalone broker waits for before it serves. It must lead its shards and have applied their whole logs.
 *
 * @param metadataLed gets a permit at each change of the metadata's leadership
 */
record SingleBrokerBootstrap(OwnReplicas own, Semaphore metadataLed, LongSupplier nanos) {
    private static final Logger LOG = LoggerFactory.getLogger(SingleBrokerBootstrap.class);

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final long RETRY_MILLIS = 100;
    private static final Set<ErrorCode> TRANSIENT = Set.of(
            ErrorCode.NOT_LEADER, ErrorCode.SHARD_UNAVAILABLE, ErrorCode.UNKNOWN_OUTCOME, ErrorCode.DEADLINE_EXCEEDED);

    /** Waits for the metadata's leader and the logs; writes the first entries of new metadata, or raises old formats. */
    void form(MetadataShard metadata, UUID clusterId, int broker, SortedSet<Integer> shards) {
        awaitLeader();
        awaitLogs(shards);
        retry(nanos, metadataLed, () -> {
            awaitLeader();
            if (metadata.image().clusterId() == null) {
                writeFirstEntry(metadata, clusterId, broker, shards);
            }
            if (metadata.image().brokers().isEmpty()) { // before it registers, a broker has served no client
                metadata.brokers().raiseFormats(Formats.NEWEST);
            }
            int stored = metadata.image().formats();
            if (stored < Formats.OLDEST) {
                metadata.brokers().raiseFormats(Formats.OLDEST);
                LOG.info("Raised the formats from {} to {}", stored, Formats.OLDEST);
            }
        });
    }

    /**
     * Runs a change of the metadata, and repeats it for up to 30 s while it fails for lack of a leader or with an unknown
     * outcome. The change must be idempotent.
     */
    static void retry(LongSupplier nanos, Semaphore metadataLed, Runnable change) {
        long deadline = nanos.getAsLong() + TIMEOUT.toNanos();
        while (true) {
            try {
                change.run();
                return;
            } catch (FaultException e) {
                if (!TRANSIENT.contains(e.fault().code()) || nanos.getAsLong() - deadline >= 0) {
                    throw e;
                }
                LOG.info("A metadata change failed during startup; will retry: {}", e.fault());
            }
            try {
                var _ = metadataLed.tryAcquire(RETRY_MILLIS, TimeUnit.MILLISECONDS);
            } catch (InterruptedException e) {
                throw cutOff("shard/0", e);
            }
        }
    }

    private static void writeFirstEntry(MetadataShard metadata, UUID clusterId, int broker, SortedSet<Integer> shards) {
        List<ShardEntry> entries = new ArrayList<>();
        for (int id : shards) {
            entries.add(new ShardEntry(
                    id,
                    id == ShardEntry.METADATA_SHARD ? ShardEntry.Kind.METADATA : ShardEntry.Kind.DATA,
                    List.of(broker)));
        }
        metadata.brokers().form(clusterId, entries);
        LOG.info("Formed cluster {}", clusterId);
    }

    private void awaitLeader() {
        long deadline = nanos.getAsLong() + TIMEOUT.toNanos();
        try {
            while (!own.leads(ShardEntry.METADATA_SHARD)) {
                long left = deadline - nanos.getAsLong();
                if (left <= 0 || !metadataLed.tryAcquire(left, TimeUnit.NANOSECONDS)) {
                    throw Faults.unavailable(
                            "shard/0",
                            "The metadata shard did not elect a leader within " + TIMEOUT
                                    + ". See the log above for the cause.");
                }
            }
        } catch (InterruptedException e) {
            throw cutOff("shard/0", e);
        }
    }

    /**
     * Waits until each shard has applied its log again. Before that a shard would answer without its last records.
     * After the timeout, {@code /readyz} reports a shard that is still not ready.
     */
    private void awaitLogs(SortedSet<Integer> shards) {
        long deadline = nanos.getAsLong() + TIMEOUT.toNanos();
        try {
            while (nanos.getAsLong() - deadline < 0
                    && !shards.stream()
                            .allMatch(id ->
                                    own.leads(id) || own.shards().quarantined().containsKey(id))) {
                TimeUnit.MILLISECONDS.sleep(2);
            }
        } catch (InterruptedException e) {
            throw cutOff("broker", e);
        }
    }

    private static FaultException cutOff(String resource, InterruptedException cause) {
        Thread.currentThread().interrupt();
        return Faults.failed(ErrorCode.CANCELLED, resource, "Startup was interrupted.", cause);
    }
}
