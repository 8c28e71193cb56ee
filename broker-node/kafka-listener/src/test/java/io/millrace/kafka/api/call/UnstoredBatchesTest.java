package io.millrace.kafka.api.call;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.record.BatchBuilder;
import io.millrace.record.BatchHeader;
import io.millrace.record.Compression;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

class UnstoredBatchesTest {
    private static final String TOPIC = "t";

    private final Semaphore quota = new Semaphore(10);
    private final UnstoredBatches unstored = new UnstoredBatches(quota);

    private static BatchHeader batch(int epoch, int sequence) {
        BatchBuilder records = new BatchBuilder(16);
        records.append(1, null, new byte[] {1});
        return BatchHeader.read(records.build(Compression.NONE, 7, (short) epoch, sequence), 0);
    }

    private boolean send(int sequence) {
        return unstored.send(TOPIC, 0, batch(0, sequence));
    }

    @Test
    void noBatchMayBeginBehindARefusedOne() {
        assertThat(send(10)).isTrue();
        for (int later = 11; later < 15; later++) {
            assertThat(send(later)).as("batch " + later).isFalse();
        }
        // The broker refused all five: the client sends them again, in order.
        assertThat(send(11)).isFalse();
        assertThat(send(10)).isTrue();
        unstored.stored(TOPIC, 0, batch(0, 10));
        assertThat(send(11)).isTrue();
    }

    @Test
    void partitionsProducersAndEpochsAreIndependent() {
        assertThat(send(10)).isTrue();
        assertThat(unstored.send(TOPIC, 1, batch(0, 3))).isTrue();
        assertThat(unstored.send(TOPIC, 0, batch(1, 0))).isTrue();
        assertThat(unstored.send(TOPIC, 0, batch(1, 1))).isFalse();
    }

    @Test
    void aStoredBatchEndsTheWaitForEarlierOnes() {
        assertThat(send(10)).isTrue(); // refused here, and stored by another leader
        assertThat(send(20)).isFalse();
        assertThat(send(21)).isFalse();
        unstored.stored(TOPIC, 0, batch(0, 20));
        assertThat(send(22)).isFalse();
        assertThat(send(21)).isTrue();
    }

    @Test
    void beyondTheQuotaNoBatchCountsAsTheFirst() {
        for (int partition = 0; partition < 74; partition++) {
            assertThat(unstored.send(TOPIC, partition, batch(0, 5))).isTrue();
        }
        assertThat(quota.availablePermits()).isZero();
        unstored.stored(TOPIC, 0, batch(0, 5));
        assertThat(unstored.send(TOPIC, 74, batch(0, 5))).isTrue();
        assertThat(unstored.send(TOPIC, 75, batch(0, 5))).isFalse();
        assertThat(quota.availablePermits()).isEqualTo(10);
        assertThat(unstored.send(TOPIC, 75, batch(0, 6)))
                .as("behind a batch that was not recorded")
                .isFalse();
    }

    @Test
    void aNameThatNoTopicCanHaveIsNotRecorded() {
        assertThat(unstored.send("t".repeat(249), 0, batch(0, 0))).isTrue();
        assertThat(unstored.send("t".repeat(250), 0, batch(0, 0))).isFalse();
    }
}
