package io.millrace.it.faults.fault;

import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.cluster.Rot;
import io.millrace.it.faults.testbed.LoggedErrors;
import io.millrace.testing.DiskUse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Flips three bits in one kind of a broker's files, while the broker runs or is stopped. */
public record BitFlips(Rot files, boolean stopped) implements Fault {
    private static final String DAMAGED_BATCH = "cannot be read from file";
    private static final String[] QUARANTINE = {"is quarantined", "Quarantined shard"};

    @Override
    public Repair inject(Target target) throws IOException {
        ForkedCluster cluster = target.cluster();
        int broker = target.unreliableDisk();
        LoggedErrors errors = target.round().testbed().errors();
        errors.expectIn(cluster.log(broker), DAMAGED_BATCH);
        errors.expectIn(cluster.log(broker), QUARANTINE);
        if (files == Rot.SEGMENTS) {
            // A copy of the shard can bring a damaged batch to any broker, but that quarantines no replica there.
            for (int other = 1; other <= cluster.capacity(); other++) {
                errors.expectIn(cluster.log(other), DAMAGED_BATCH);
            }
        }
        if (files == Rot.INDEX) {
            // Whatever reads a corrupt table fails, until the replica is quarantined.
            errors.expectIn(cluster.log(broker), "block checksum mismatch");
        }
        if (files == Rot.RAFT_LOG) {
            // Ratis logs a corrupt header of an applied segment itself, before the replica is quarantined.
            errors.expectIn(cluster.log(broker), "InputStream - Failed to initialize");
        }
        // The damage may cost a replica, which only a shard without other missing replicas can afford.
        cluster.awaitWhole();
        if (stopped) {
            cluster.stop(broker);
        }
        allowRebuilds(cluster.data(broker));
        // The damage may stay unread until the verification at the end of the round.
        target.injection()
                .hasEffectIf(files == Rot.SEGMENTS ? target.watchLogs(DAMAGED_BATCH) : target.watchLogs(QUARANTINE));
        // Damage at the end of a file cannot be told from a torn write.
        double share = stopped ? 0.9 : 0.5;
        for (int i = 0; i < 3; i++) {
            target.note("broker " + broker + ": " + files.flip(cluster.data(broker), share, target.random()));
        }
        return () -> cluster.restart(broker);
    }

    /** A broker rebuilds a replica only once in ten minutes, but a run may damage it more often. */
    private static void allowRebuilds(Path data) throws IOException {
        for (Path record : DiskUse.files(data, file -> file.toString().endsWith(".refilled"))) {
            Files.delete(record);
        }
    }
}
