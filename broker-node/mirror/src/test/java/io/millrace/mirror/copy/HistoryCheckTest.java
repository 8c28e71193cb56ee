package io.millrace.mirror.copy;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.mirror.source.SourceReader.Fetched;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The source gets another log without an error, a new leader epoch or a new topic ID. */
class HistoryCheckTest {
    private final CopyRig rig = new CopyRig(new Random(1), 1);
    private final SimulatedPartition source = rig.source.partitions.get(0);
    private final SimulatedLog log = rig.logs.get(0);

    @ParameterizedTest
    @ValueSource(longs = {0, 4})
    void aTopicThatIsFetchedByNameIsReplacedBetweenTwoFetches(long from) {
        copyThreeBatches(Fetched.BY_NAME);
        source.truncate(from);
        produce(5);

        assertDiverged();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 5})
    void aSourceIsRestartedFromAnOlderCopyOfItsData(int newBatches) {
        copyThreeBatches(1);
        rig.source.connection++;
        source.truncate(4);
        produce(newBatches);

        assertDiverged();
    }

    @Test
    void aNewLeaderFindsOtherBatchBoundariesAndTrimsNothing() {
        copyThreeBatches(1);
        rig.changeLeader();
        source.truncate(0);
        source.produce(6);
        source.trim(3);

        assertDiverged();
    }

    @Test
    void aLogOfTheSameLengthIsFoundAfterASilence() {
        copyThreeBatches(Fetched.BY_NAME);
        source.truncate(0);
        produce(3);
        rig.time.advance(Duration.ofSeconds(3));

        assertDiverged();
    }

    @Test
    void theOldestBatchesAreComparedIfTheLastOneIsCompactedAway() {
        copyThreeBatches(Fetched.BY_NAME);
        source.truncate(0);
        produce(5);
        source.removeBatch(4);

        assertDiverged();
    }

    @Test
    void removedRecordsAreNoDivergence() {
        copyThreeBatches(Fetched.BY_NAME);
        log.batches.replaceAll(batch -> TestBatches.compacted(batch, delta -> delta == 0));
        source.removeBatch(4);
        rig.changeLeader();
        assertThat(failure()).isEmpty();
        produce(1);

        assertThat(failure()).isEmpty();
        assertThat(log.end).isEqualTo(8);
    }

    @Test
    void aConnectionThatFetchesByIdIsCheckedOnlyOnce() {
        rig.source.maxResponseBytes = 1;
        copyThreeBatches(1);

        assertThat(rig.source.fetchedBytes).isEqualTo(rig.copies.get(0).storedBytes());
    }

    @ParameterizedTest
    @CsvSource({"1, 0, 8", "0, 4, 8", "0, 0, 6"})
    void anUnreadableHistoryNeedsTheOldestBatchesOrATopicId(long connection, long unreadableFrom, long end) {
        copyThreeBatches(connection);
        source.isUnreadable = offset -> offset >= unreadableFrom && offset < 6;
        rig.changeLeader();
        produce(1);
        rig.run(Duration.ofSeconds(30));

        assertThat(failure()).isEmpty();
        assertThat(log.end).isEqualTo(end);
    }

    @Test
    void aFullDiskTrimsNothingOfAnotherHistory() {
        copyThreeBatches(Fetched.BY_NAME);
        log.isFull = true;
        rig.changeLeader();
        source.truncate(0);
        produce(5);
        source.trim(4);

        assertDiverged();
    }

    @Test
    void aSweepWaitsForTheCheck() {
        copyThreeBatches(Fetched.BY_NAME);
        rig.storeProgress();
        rig.changeLeader();
        source.truncate(0);
        produce(5);

        for (int i = 0; i < 100; i++) {
            rig.step();
            assertThat(rig.copies.get(0).isCaughtUpForSweep()).isFalse();
        }
    }

    @Test
    void otherEpochsWithoutATopicIdTrimNothing() {
        rig.topicId = null;
        source.elect(0);
        copyThreeBatches(Fetched.BY_NAME);
        rig.changeLeader();
        SimulatedPartition recreated = new SimulatedPartition();
        recreated.produce(9);
        recreated.trim(8);
        rig.source.partitions.set(0, recreated);

        assertThat(failure()).startsWith("diverged: ");
        assertThat(log.start).isZero();
    }

    private void copyThreeBatches(long connection) {
        rig.source.connection = connection;
        produce(3);
        assertThat(failure()).isEmpty();
    }

    private void produce(int batches) {
        for (int i = 0; i < batches; i++) {
            source.produce(2);
        }
    }

    private String failure() {
        rig.run(Duration.ofSeconds(5));
        return rig.copies.get(0).progress().failure();
    }

    private void assertDiverged() {
        assertThat(failure()).startsWith("diverged: ").contains("created again");
        assertThat(log.state()).isEqualTo(new MirroredLog.State(0, 6, 0));
    }
}
