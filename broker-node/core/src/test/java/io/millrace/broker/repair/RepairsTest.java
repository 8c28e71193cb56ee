package io.millrace.broker.repair;

import static io.millrace.replication.ShardRig.P0;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.replication.ShardRig;
import io.millrace.replication.TestBatches;
import io.millrace.replication.extent.StoredExtents;
import io.millrace.replication.extent.StoredExtents.Repair;
import io.millrace.storage.log.SegmentName;
import io.millrace.testing.ManualTime;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A standalone replica whose disk returns wrong bytes for a while. The test takes the place of the repair thread. */
class RepairsTest {
    @TempDir
    Path directory;

    private final ManualTime time = new ManualTime();
    private ShardRig rig;
    private Repairs repairs;
    private StoredExtents stored;

    @BeforeEach
    void findDamage() throws IOException {
        rig = new ShardRig(directory).withPartitions(P0);
        stored = rig.shard.stored();
        repairs = new Repairs(() -> List.of(rig.shard), OtherReplicas.NONE, time, task -> new Thread(() -> {})).start();
        rig.appended(P0, TestBatches.plain("intact"));
        replace("intact", "broken");
        stored.scan(stored.partitions().get(0), bytes -> true);
        assertThat(stored.damagedCount()).isOne();
    }

    @AfterEach
    void close() {
        repairs.close();
        rig.close();
    }

    private void replace(String text, String replacement) throws IOException {
        Path file = directory.resolve(SegmentName.of(0));
        String bytes = Files.readString(file, StandardCharsets.ISO_8859_1);
        Files.writeString(file, bytes.replace(text, replacement), StandardCharsets.ISO_8859_1);
    }

    @Test
    void aReadIsRepeatedAfterATransientError() throws IOException {
        replace("broken", "intact");

        assertThat(stored.repair(P0, 0)).isEqualTo(Repair.DONE);
        assertThat(stored.damagedCount()).isZero();
    }

    @Test
    void lastingDamageIsReadAgainAfterGrowingPauses() throws IOException {
        assertThat(stored.repair(P0, 0)).isEqualTo(Repair.NOWHERE);
        assertThat(repairAfter(20)).isEqualTo(Repair.NOWHERE);
        assertThat(stored.known().isUnrepairable()).isTrue();
        replace("broken", "intact");

        assertThat(repairAfter(19)).isEqualTo(Repair.NOWHERE);
        assertThat(repairAfter(5)).isEqualTo(Repair.DONE);
        assertThat(stored.damagedCount()).isZero();
        assertThat(stored.known().isUnrepairable()).isFalse();
    }

    private Repair repairAfter(int seconds) {
        time.advance(Duration.ofSeconds(seconds));
        return stored.repair(P0, 0);
    }
}
