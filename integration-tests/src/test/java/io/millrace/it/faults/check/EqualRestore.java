package io.millrace.it.faults.check;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.millrace.client.GroupSummary;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.QueueSummary;
import io.millrace.client.admin.Backups;
import io.millrace.client.admin.Restore;
import io.millrace.it.backup.BackupSteps;
import io.millrace.it.cluster.ForkedBroker;
import io.millrace.it.faults.testbed.BufferLeaks;
import io.millrace.it.faults.testbed.Records;
import io.millrace.it.faults.testbed.Round;
import io.millrace.it.faults.testbed.Testbed;
import io.millrace.it.faults.testbed.Waits;
import io.millrace.replication.state.row.OffsetGaps;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** A new broker that is restored from the object store has the cluster's records, group offsets and queue counters. */
public record EqualRestore() implements Check {
    @Override
    public String verify(Round round) throws IOException {
        Testbed testbed = round.testbed();
        MillraceClient source = testbed.client();
        long records = 0;
        String repository;
        try (ForkedBroker broker = ForkedBroker.in(round.directory().resolve("restored"))
                        .with("--set=object-store.url=" + testbed.store(), "--security=off")
                        .environment(BufferLeaks.ENVIRONMENT)
                        .start();
                MillraceClient restored = Millrace.connect(broker.bootstrap())) {
            Backups backups = BackupSteps.awaitBackups(restored);
            repository = Waits.retry("a restore point", source.admin().backups()::create)
                    .repository();
            BackupSteps.restore(backups, Restore.cluster().from(repository));
            for (String topic : round.topics()) {
                List<String> expected = Records.fingerprints(source, topic);
                Records.assertSame("the restored " + topic, Records.fingerprints(restored, topic), expected);
                records += expected.size();
            }
            Waits.eventually("equal groups and queues")
                    .untilAsserted(() -> Records.assertSame(
                            "restored state", consumerState(restored, round), consumerState(source, round)));
            BufferLeaks.assertNone(broker, restored.admin()::listTopics);
            testbed.errors().assertOnlyExpected(broker.log());
        }
        // The lock of a discarded cluster would stop the garbage collection.
        MoreFiles.deleteDirectoryContents(
                testbed.store().resolve(repository).resolve("locks"), RecursiveDeleteOption.ALLOW_INSECURE);
        return records + " records";
    }

    /** A restored group without lag has passed the gap. */
    private static List<String> consumerState(MillraceClient client, Round round) {
        List<String> state = new ArrayList<>();
        for (GroupSummary group : client.groups().list().groups()) {
            round.topics().stream()
                    .flatMap(topic -> client.admin().positions(group.name(), topic).stream())
                    .filter(one -> one.position() >= 0)
                    .forEach(one -> state.add(
                            group.name() + " " + one.topicPartition() + " at " + one.position() % OffsetGaps.SIZE));
        }
        for (QueueSummary queue : client.queues().list()) {
            client.queues()
                    .describe(queue.name())
                    .partitions()
                    .forEach(one -> state.add(queue.name() + "/" + one.partition() + ": " + one.pending() + " pending, "
                            + one.acked() + " acked, " + one.dead() + " dead"));
        }
        return state;
    }
}
