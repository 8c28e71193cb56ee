package io.millrace.replication.state.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.replication.state.queue.QueueChange.Range;
import io.millrace.storage.StorageException;
import io.millrace.storage.index.MemoryRows;
import io.millrace.testing.Seeds;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class SettledBitsTest {
    private static final UUID QUEUE = new UUID(1, 2);
    private static final long WIDE = 5_000_000_000_000L;

    private final MemoryRows rows = new MemoryRows();

    @Seeds(60)
    void rowsWithAndWithoutRunsBehaveAsASetOfOffsets(long seed) {
        Random random = new Random(seed);
        OffsetRuns expected = new OffsetRuns();
        for (int i = 0; i < 100; i++) {
            SettledBits bits = new SettledBits(rows, new QueueKeys(1, QUEUE));
            int unit = random.nextBoolean() ? 1 : SettledBits.CHUNK;
            long from = random.nextLong(400_000 / unit) * unit;
            long to = from + random.nextLong(1, 9_000 / unit) * unit;
            OffsetRuns within = expected.copy();
            within.remove(-1, from);
            within.remove(to, Long.MAX_VALUE);
            long count = within.list().stream()
                    .mapToLong(run -> run.to() - run.from())
                    .sum();

            assertThat(bits.within(from, to)).isEqualTo(within);
            assertThat(bits.areClear(from, to)).isEqualTo(count == 0);
            assertThat(bits.get(to)).isEqualTo(expected.contains(to));
            assertThat(QueueRows.countSettled(rows, 1, QUEUE, from, to)).isEqualTo(count);
            assertThat(bits.setAll(from, to, random.nextInt(4) > 0)).isEqualTo(to - from - count);
            long single = random.nextLong(400_000);
            bits.set(single);
            bits.flush();
            expected.add(from, to);
            expected.add(single, single + 1);
        }
        assertThat(QueueRows.settled(rows, 1, QUEUE, 0, WIDE)).isEqualTo(expected);
    }

    @Test
    void aWideHoleTakesOneRowWhichSurvivesASnapshot() {
        apply(new QueueChange.Attach(true));
        apply(new QueueChange.Lease(1, List.of(), List.of(new Range(1, WIDE)), List.of(), FirstLeases.UNKNOWN, true));

        MemoryRows restored = new MemoryRows();
        List<Boolean> validity = new ArrayList<>();
        QueueSnapshotRows.export(rows, 1, row -> {
            validity.add(QueueSnapshotRows.isValid(row));
            QueueSnapshotRows.restore(restored, 1, row, 0);
        });
        assertThat(validity).as("the mark, the first chunk and the run").containsExactly(true, true, true);
        assertThat(QueueRows.firstUnsettled(restored, 1, QUEUE, 5_000)).isEqualTo(WIDE);

        apply(new QueueChange.Settle(List.of(QueueChange.Settlement.of(QueueChange.Kind.ACK, 0, 1)), 0));
        assertThat(QueueRows.neededFrom(rows, 1, QUEUE)).isEqualTo(WIDE);
        assertThat(QueueRows.countSettled(rows, 1, QUEUE, 0, WIDE)).isZero();
    }

    @Test
    void onePurgeCrossesAWideHole() {
        apply(new QueueChange.Attach(true));
        apply(new QueueChange.Purge(Long.MAX_VALUE, false, true));

        assertThat(QueueRows.neededFrom(rows, 1, QUEUE)).isEqualTo(WIDE + 1);
    }

    @Test
    void theFormatOfARunIsFixed() {
        byte[] value = HexFormat.of().parseHex("030000000000000003");

        assertThat(SettledSpan.full(1_024, 4_096).encode()).isEqualTo(value);
        assertThat(SettledSpan.decode(3, value)).isEqualTo(SettledSpan.full(1_024, 4_096));
        assertThatThrownBy(() -> SettledSpan.decode(1, value)).isInstanceOf(StorageException.class);
    }

    private void apply(QueueChange change) {
        var _ = QueueCommands.apply(1, QUEUE, change, 0, WIDE + 1, 1_000, rows);
    }
}
