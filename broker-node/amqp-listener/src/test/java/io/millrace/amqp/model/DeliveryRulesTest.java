package io.millrace.amqp.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP;
import io.millrace.testing.Mutant;
import io.millrace.testing.Mutant.Edit;
import io.millrace.testing.Nightly;
import io.millrace.testing.TestSize;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Shows that the model detects faults: without any one of the rules of delivery, a seed fails in the expected way. */
@Nightly
class DeliveryRulesTest {
    private static final int MAX_SEEDS = 10_000;
    private static final String CORE = "../core/src/main/java/io/millrace/broker/queue/";
    private static final String WRITE = "../../replication/shard/src/main/java/io/millrace/replication/write/";
    private static final String GRPC = "../grpc-listener/src/main/java/io/millrace/broker/rpc/queue/";
    private static final String AMQP = "src/main/java/io/millrace/amqp/consume/";

    @TempDir
    Path directory;

    /** A refused lease is overtaken, or the credit of a refused ack is used. */
    @Test
    void aDeliveryWaitsForAllEarlierWrites() throws Exception {
        assertViolated(
                35,
                List.of(Invariant.ORDER, Invariant.CREDIT),
                new Edit(CORE + "source/WritePipeline.java", "return position == 0;", "return true;"));
    }

    /** The return is refused, and the next lease is answered with the old attempt. */
    @Test
    void aRecordIsLeasedAgainOnlyAfterItsReturnIsCommitted() throws Exception {
        String returnAtOnce = """
                for (Settlement one : settlements) {
                    Lease held = known.leases().get(one.from());
                    if (one.kind() == Kind.RELEASE && held != null && held.attempt() == one.attempt()) {
                        known.leases().remove(one.from());
                        known.gotRow(one.from());
                        known.backlog().back(held.job(), held.attempt(), 0, queue.nanos());
                    }
                }
                """;
        String write = "touched.forEach(Lease::written);";
        assertViolated(
                634,
                List.of(Invariant.UNIQUE_ATTEMPT),
                new Edit(CORE + "LeaseEnds.java", write, write + returnAtOnce),
                new Edit(CORE + "QueueWriter.java", "return returns > 0;", "return false;"));
    }

    /**
     * The purge commits before a refused lease is repeated, and a purged message is sent. The check for purges that
     * bypass the feed is a second guard, and is removed too.
     */
    @Test
    void aPurgeWaitsForAllWrites() throws Exception {
        assertViolated(
                277,
                List.of(Invariant.FINAL),
                new Edit(CORE + "QueueWriter.java", "return pipeline.size() == 0;", "return true;"),
                new Edit(CORE + "Outbox.java", "leased.purgedMicros() == purgedMicros", "true"));
    }

    /** The append gets other offsets or expires, and its lease is taken for that of later records. */
    @Test
    void aRefusedEntryDropsTheLeaseOfItsAppend() throws Exception {
        assertViolated(
                871,
                List.of(Invariant.LEASE_FIRST),
                new Edit(WRITE + "EntryDraft.java", "attached.add(request);", "arrived.add(request);"));
    }

    /** A delivery of the old leader arrives after one of the new leader. */
    @Test
    void aDeliveryFromAReplacedStreamIsReturned() throws Exception {
        assertViolated(
                1720,
                List.of(Invariant.ORDER),
                new Edit(AMQP + "WorkerSessionProxy.java", "return stream == this;", "return true;"));
    }

    /** After a crash, later messages overtake the leased ones. */
    @Test
    void aLoneConsumerWaitsForUnclaimedLeases() throws Exception {
        assertViolated(
                145,
                List.of(Invariant.ORDER),
                new Edit(CORE + "Dispatcher.java", "&& awaitsUnclaimedLease()", "&& false"));
    }

    /** Only a later message was leased and returned, and a new feed reads its row before the log. */
    @Test
    void aReturnedMessageWaitsForTheScanOfEarlierOnes() throws Exception {
        assertViolated(
                Scenario.OvertakenLease.class,
                189,
                List.of(Invariant.ORDER),
                new Edit(CORE + "LogScan.java", "cursor < catchUpEnd", "cursor < startHorizon"));
    }

    /** Two brokers fill their memory with reservations for each other. */
    @Test
    void aRelayedMessageUsesAnotherLaneAtItsLeader() throws Exception {
        assertViolated(
                1684, List.of(Invariant.PROGRESS), new Edit(GRPC + "WorkStream.java", "Lane.READ", "Lane.SOCKET"));
    }

    /** With the real bounds, the short queues of the model always fit into memory. */
    @Test
    void smallerBoundsViolateNothing() throws Exception {
        List<Edit> edits = List.of(
                new Edit(CORE + "state/PriorityIndex.java", "new Bounds(256, 4_096, 16_384)", "new Bounds(1, 2, 4)"),
                new Edit(CORE + "source/RecordReading.java", "RECORDS_BYTES = 1_280 << 10", "RECORDS_BYTES = 400"),
                new Edit(CORE + "QueueWriter.java", "STRICT_WRITES = 16", "STRICT_WRITES = 2"),
                new Edit(CORE + "LookAhead.java", "queue.policy().lookAhead()", "queue.isIndexed() ? 100_000 : 2"));
        try (Mutant mutant = Mutant.compile(edits, directory)) {
            for (long seed = 0; seed < TestSize.of(100, 500); seed++) {
                assertThat(mutant.failure(Scenario.class, seed))
                        .as("seed %d", seed)
                        .isEmpty();
            }
        }
    }

    /** @param firstSeed where the search begins. A seed that is known to fail saves time, until the code changes its run */
    private void assertViolated(long firstSeed, List<Invariant> invariants, Edit... edits) throws Exception {
        assertViolated(Scenario.class, firstSeed, invariants, edits);
    }

    private void assertViolated(Class<?> model, long firstSeed, List<Invariant> invariants, Edit... edits)
            throws Exception {
        try (Mutant mutant = Mutant.compile(List.of(edits), directory)) {
            for (Invariant invariant : invariants) {
                long seed = firstViolation(mutant, model, invariant, firstSeed);
                System.out.println("With the edit of " + edits[0].file() + ", seed " + seed + " fails: "
                        + Scenario.summary(mutant.failure(model, seed)));
                assertThat(Mutant.failureWithoutEdits(model, seed))
                        .as("seed %d without the edit", seed)
                        .isEmpty();
            }
        }
    }

    private static long firstViolation(Mutant mutant, Class<?> model, Invariant invariant, long firstSeed)
            throws ReflectiveOperationException {
        for (long seed = firstSeed; seed < firstSeed + MAX_SEEDS; seed++) {
            if (mutant.failure(model, seed).startsWith(invariant + ":")) {
                return seed;
            }
        }
        throw new AssertionError("no seed violates " + invariant + " without the rule");
    }
}
