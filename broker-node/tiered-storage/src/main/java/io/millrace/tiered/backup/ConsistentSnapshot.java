package io.millrace.tiered.backup;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.replica.MetadataTerm;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.error.Fault;
import io.millrace.internal.v1.AwaitBackupResponse;
import io.millrace.internal.v1.StartBackupRequest;
import io.millrace.tiered.upload.Uploads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The snapshots of the metadata and of the shards at one instant, after the shards have uploaded theirs.
 *
 * @param shardMillis the shard time of the metadata at that instant
 * @param dateMillis its date
 * @param shards the reports, by shard
 * @param failures why the snapshots do not form a restore point, other than {@code misses}
 * @param misses the snapshots that were not taken at the instant. Another attempt may succeed at once
 */
record ConsistentSnapshot(
        ClusterImage metadata,
        long shardMillis,
        long dateMillis,
        Map<Integer, AwaitBackupResponse.Shard> shards,
        List<String> failures,
        List<String> misses) {
    /** A request to the store may outlast the time that the uploads have. */
    private static final Duration MAX_WAIT = Uploads.MAX_DURATION.plusMinutes(4);

    /**
     * Takes the snapshots, and waits for the uploads. A broker that fails does not keep the others from uploading.
     *
     * @param request without the shards and the interval
     * @param lead how far ahead the instant is scheduled
     */
    static ConsistentSnapshot take(
            BrokerCalls calls, Map<Integer, BrokerCalls.Leader> leaders, StartBackupRequest request, Duration lead) {
        BackupServices services = calls.services();
        MetadataTerm term = calls.term();
        Map<Integer, List<Integer>> led = new TreeMap<>();
        leaders.forEach((shard, leader) -> led.computeIfAbsent(leader.broker(), broker -> new ArrayList<>())
                .add(shard));

        long dateOffset = calls.dateOffsetMillis();
        Map<Integer, ItemResult<ClockReading>> clocks = ClockReading.fastest(led.keySet(), calls::clocks);
        long instant = services.now() + lead.toNanos();
        long shardMillis = term.nowMillis() + lead.toMillis();
        long dateMillis = dateOffset + TimeUnit.NANOSECONDS.toMillis(instant);
        Supplier<ClusterImage> scheduled =
                term.scheduleSnapshot(request.getNumber(), () -> services.now() - instant >= 0);
        boolean isMetadataOnTime = services.now() - instant < 0;
        var started = calls.start(led.keySet(), broker -> {
            ClockReading clock = of(clocks, broker).get();
            return request.toBuilder()
                    .addAllShards(of(led, broker))
                    .setEarliestNanos(clock.earliest(instant))
                    .setLatestNanos(clock.latest(instant))
                    .build();
        });
        while (services.now() - instant < 0) {
            term.pause(instant - services.now());
        }
        ClusterImage metadata = scheduled.get();

        Map<Integer, AwaitBackupResponse.Shard> shards = new TreeMap<>();
        List<String> failures = new ArrayList<>();
        List<String> misses = new ArrayList<>();
        if (!isMetadataOnTime) {
            misses.add("The metadata missed the instant of the snapshot.");
        }
        started.forEach((broker, result) -> {
            Fault fault = result.then(response -> {
                        calls.await(broker, request.getNumber(), instant + MAX_WAIT.toNanos())
                                .forEach(report -> shards.put(report.getId(), report));
                        ClockReading later =
                                of(calls.clocks(List.of(broker)), broker).get();
                        if (!of(clocks, broker).get().agreesWith(later)) {
                            misses.add("The clock of broker " + broker + " jumped during the snapshot.");
                        }
                        return broker;
                    })
                    .fault();
            if (fault != null) {
                failures.add("Broker " + broker + ": " + fault.message());
            }
        });
        for (int id : metadata.servingShards()) {
            AwaitBackupResponse.Shard report = shards.get(id);
            if (!leaders.containsKey(id)) {
                misses.add("Shard " + id + " has no leader that responds.");
            } else if (report != null && !report.getFailure().isEmpty()) {
                failures.add("Shard " + id + ": " + report.getFailure());
            } else if (report != null && !report.getOnTime()) {
                misses.add("Shard " + id + " missed the instant of the snapshot: its broker is overloaded or slow to"
                        + " reach, or its leader changed.");
            }
        }
        shards.keySet().retainAll(metadata.servingShards());
        return new ConsistentSnapshot(metadata, shardMillis, dateMillis, shards, failures, misses);
    }

    boolean isStoreFull() {
        return shards.values().stream().anyMatch(AwaitBackupResponse.Shard::getStoreFull);
    }

    private static <T> T of(Map<Integer, T> byBroker, int broker) {
        return Objects.requireNonNull(byBroker.get(broker));
    }
}
