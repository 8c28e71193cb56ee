package io.millrace.mirror.copy;

import io.millrace.broker.quota.Tenant;
import io.millrace.mirror.source.SourcePartition;
import io.millrace.replication.state.mirror.MirrorProgress;
import io.millrace.testing.ManualTime;
import io.millrace.time.Time;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The real copy of a link between a simulated source and simulated logs, on one thread and in simulated time. */
final class CopyRig {
    static final int MAX_BATCH_BYTES = 1_024;
    private static final Duration STEP = Duration.ofMillis(10);

    private final Random random;
    private final LinkCopy link;
    private final List<MirrorProgress> stored;
    final ManualTime time = new ManualTime();

    @Nullable
    UUID topicId;

    final SimulatedSource source;
    final List<SimulatedLog> logs;
    final List<PartitionCopy> copies = new ArrayList<>();

    CopyRig(Random random, int partitions) {
        this.random = random;
        source = new SimulatedSource(random, partitions);
        topicId = source.topicId;
        logs = Stream.generate(() -> new SimulatedLog(random)).limit(partitions).toList();
        stored = new ArrayList<>(Collections.nCopies(partitions, MirrorProgress.NONE));
        link = new LinkCopy(() -> source, Tenant.EXEMPT.newWriteThrottle(), () -> {}, time);
        changeLeader();
    }

    void storeProgress() {
        for (int i = 0; i < copies.size(); i++) {
            stored.set(i, copies.get(i).progress());
        }
    }

    /** Continues with only the logs and the stored progress. */
    void changeLeader() {
        link.close();
        copies.clear();
        for (int i = 0; i < logs.size(); i++) {
            SimulatedLog log = logs.get(i);
            while (log.work()) {
                time.advance(STEP);
            }
            PartitionOrigin origin = new PartitionOrigin(
                    SimulatedSource.CLUSTER, topicId, new SourcePartition(SimulatedSource.TOPIC, i));
            copies.add(
                    new PartitionCopy("copy/" + i, origin, log, stored.get(i), MAX_BATCH_BYTES, Time.of(time, time)));
        }
        link.assign(copies);
    }

    void step() {
        time.advance(STEP);
        link.step();
        source.poll(Duration.ZERO);
        logs.get(random.nextInt(logs.size())).work();
    }

    void run(Duration duration) {
        for (long i = 0; i < duration.dividedBy(STEP); i++) {
            step();
        }
    }
}
