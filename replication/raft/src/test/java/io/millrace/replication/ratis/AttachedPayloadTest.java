package io.millrace.replication.ratis;

import static io.millrace.replication.payload.PayloadExchange.MAX_ATTACHED_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.replication.ratis.LocalStreams.Fate;
import io.millrace.replication.ratis.TestRaftGroup.Node;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntUnaryOperator;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three replicas whose small payloads travel in the append requests. {@link ListMachine} checks each payload. */
@FullStage
class AttachedPayloadTest {
    private final AtomicInteger pushes = new AtomicInteger();
    private final List<String> names = new ArrayList<>();
    private TestRaftGroup cluster;
    private Node leader;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        cluster = new TestRaftGroup(directory, 3, MAX_ATTACHED_BYTES);
        cluster.nodes().forEach(node -> node.shardLog.isInMemory = true);
        cluster.net.push = (from, to, id) -> {
            pushes.incrementAndGet();
            return Fate.ARRIVES;
        };
        leader = cluster.awaitLeader();
    }

    @AfterEach
    void stop() {
        List<String> failStops = List.copyOf(cluster.failStops);
        cluster.close();
        assertThat(failStops).isEmpty();
    }

    private void propose(int count, IntUnaryOperator payloadBytes) throws Exception {
        List<CompletableFuture<Long>> results = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            names.add("e" + names.size());
            results.add(cluster.propose(leader, names.get(names.size() - 1), payloadBytes.applyAsInt(i)));
        }
        for (CompletableFuture<Long> each : results) {
            each.get(30, TimeUnit.SECONDS);
        }
    }

    @Test
    void onlyLargePayloadsArePushed() throws Exception {
        propose(40, i -> i % 2 == 0 ? MAX_ATTACHED_BYTES : i * 100);
        cluster.awaitEqual(names);
        assertThat(pushes).hasValue(0);
        assertThat(cluster.net.pulls).hasValue(0);

        propose(1, i -> MAX_ATTACHED_BYTES + 1);
        cluster.awaitEqual(names);
        assertThat(pushes).hasValue(2);
    }

    @Test
    void anAttachedPayloadWaitsForAnEarlierOneWhosePushIsLost() throws Exception {
        cluster.net.push = (from, to, id) -> Fate.LOST;
        propose(30, i -> i % 5 == 0 ? MAX_ATTACHED_BYTES + 1 : 500);
        cluster.awaitEqual(names);
        assertThat(cluster.net.pulls).hasPositiveValue();
    }

    @Test
    void aPayloadThatHasLeftTheMemoryIsPulledWithoutWaitingForAPush() throws Exception {
        long now = System.nanoTime();
        cluster.payloadNanos = () -> now;
        leader.shardLog.isInMemory = false;
        propose(10, i -> 500);
        cluster.awaitEqual(names);
        assertThat(cluster.net.pulls.get()).isGreaterThanOrEqualTo(20);
    }

    /** Ratis keeps each entry on the heap as it received it, until the entry is applied. It records that size. */
    @Test
    void aFollowerPassesNoAttachedPayloadToRatis() throws Exception {
        propose(1, i -> MAX_ATTACHED_BYTES);
        cluster.awaitEqual(names);
        assertThat(cluster.net.pulls).hasValue(0);

        Node follower = cluster.node(leader.id % 3 + 1);
        LogEntryProto entry = ((RatisLog<Long>) follower.log())
                .server()
                .getRaftLog()
                .get(follower.machine.applied().raftIndex());
        assertThat(entry.getStateMachineLogEntry().getStateMachineEntry().getLogEntryProtoSerializedSize())
                .isBetween(1, 1024);
    }

    /** The 64 entries of one request would exceed the maximum size of a call. */
    @Test
    void aFollowerCatchesUpWithMoreAttachedBytesThanOneRequestHolds() throws Exception {
        int follower = leader.id % 3 + 1;
        cluster.stop(follower);
        propose(40, i -> MAX_ATTACHED_BYTES);
        propose(40, i -> MAX_ATTACHED_BYTES);
        cluster.start(follower);
        cluster.awaitEqual(names);
        assertThat(cluster.net.pulls).hasValue(0);
    }
}
