package io.millrace.it.reassign;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Grant;
import io.millrace.broker.admission.Lane;
import io.millrace.broker.fixture.ProduceCall;
import io.millrace.broker.fixture.Reassigner;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.WireRecords;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.layout.Reassignment;
import io.millrace.broker.metadata.scale.ReassignmentChanges;
import io.millrace.broker.reassign.Reassignments;
import io.millrace.replication.shard.Shard;
import io.millrace.testing.FullStage;
import io.millrace.v1.BalanceServiceGrpc;
import io.millrace.v1.MoveTopicRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Reassignments between the two shards of a standalone broker. */
@Timeout(180)
@FullStage
final class ReassignmentsTest {
    @Test
    void aReassignmentInReplayedMetadataIsNotRepeated(@TempDir Path directory) {
        try (TestBroker broker = TestBroker.start(directory, "storage.shards=2")) {
            broker.createTopic("moved", 1);
            Reassigner mover = new Reassigner(broker);
            int source = mover.shardOf("moved", 0);
            Reassignment.Request request = new Reassignment.Request(
                    source,
                    mover.after(source),
                    List.of(mover.partition("moved", 0)),
                    List.of(),
                    Reassignment.Reason.MANUAL);
            ClusterImage begun = ((ClusterImage.Outcome.Changed)
                            ReassignmentChanges.begin(mover.metadata().image(), request))
                    .image();
            Shard shard = broker.internals().shards().required(source);
            assertThat(Reassignments.current(begun, shard)).isNotNull();

            mover.move("moved", 0);

            assertThat(Reassignments.current(begun, shard)).isNull();
        }
    }

    @Test
    void aLargeImportWaitsForMemoryAndReleasesIt(@TempDir Path directory) {
        try (TestBroker broker = TestBroker.start(directory, "storage.shards=2", "limits.bytes-in-flight=16MiB")) {
            broker.createTopic("large", 1);
            try (ProduceCall call = new ProduceCall(broker)) {
                assertThat(call.send(WireRecords.batch("large", 0, "x".repeat(3 << 20)))
                                .getResults(0)
                                .hasError())
                        .isFalse();
            }
            Admission admission = broker.broker.core().admission();
            Reassigner mover = new Reassigner(broker);
            int target = mover.after(mover.shardOf("large", 0));

            Grant all = admission.admit(
                    Caller.UNKNOWN, Lane.APPEND, admission.limitBytes(Lane.APPEND), Runnable::run, granted -> {});
            await().atMost(Duration.ofMinutes(1)).until(() -> all.bytes() > 0);
            long id = mover.begin("large", 0, target);
            await().atMost(Duration.ofMinutes(1)).until(() -> admission.waiting(Lane.APPEND) > 0);
            assertThat(mover.shardOf("large", 0)).isNotEqualTo(target);
            MoveTopicRequest nowhere =
                    MoveTopicRequest.newBuilder().setTopic("large").setShard(9).build();
            assertThatThrownBy(() ->
                            BalanceServiceGrpc.newBlockingStub(broker.channel()).moveTopic(nowhere))
                    .as("an invalid move does not wait for the busy shard")
                    .hasMessageContaining("Shard 9 is not an active data shard");

            all.close();
            mover.awaitEnd(id);
            assertThat(mover.shardOf("large", 0)).isEqualTo(target);
            assertThat(admission.usedBytes(Lane.APPEND)).isZero();
        }
    }
}
