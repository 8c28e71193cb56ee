package io.millrace.replication.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.error.ErrorCode;
import io.millrace.replication.state.row.PartitionRow;
import io.millrace.replication.state.sequence.Sequencer;
import io.millrace.storage.index.MemoryRows;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

class SplitPartitionsTest {
    private static final Path GOLDEN = Path.of("src/test/resources/golden/partition-row-v7.hex");

    private final MemoryRows rows = Histories.withPartitions(1);
    private long index;

    private Sequencer.Assignment append(int sequence, int routedAmong) {
        NewBatch batch =
                Histories.newBatch(0, Histories.batch(2, 5, 0, sequence, 1)).routedAmong(routedAmong);
        Sequencer.Assignment assignment = new Sequencer(Histories.applied(rows)).assign(batch, 1, ++index);
        if (assignment instanceof Sequencer.Assigned assigned) {
            var _ = Histories.apply(rows, 1, index, new EntryHeader(index, List.of(assigned.part()), List.of()));
        }
        return assignment;
    }

    private CommandResult split(int count) {
        return Histories.execute(rows, ++index, new ShardCommand.SplitPartitions(Histories.TOPIC, List.of(0), count));
    }

    @Test
    void refusesOnlyNewBatchesOfTheOldRouting() {
        assertThat(append(0, 1)).isInstanceOf(Sequencer.Assigned.class);
        assertThat(split(4)).isEqualTo(new ShardCommand.PartitionsSplit(List.of(2L)));
        assertThat(split(2)).as("a late split").isEqualTo(new ShardCommand.PartitionsSplit(List.of(2L)));

        assertThat(append(0, 1)).isInstanceOf(Sequencer.Duplicate.class);
        assertThat(append(2, 2))
                .isInstanceOfSatisfying(
                        Sequencer.Rejected.class, why -> assertThat(why.code()).isEqualTo(ErrorCode.PARTITION_SPLIT));
        assertThat(append(2, 4)).isInstanceOf(Sequencer.Assigned.class);
        assertThat(append(4, NewBatch.NOT_ROUTED)).isInstanceOf(Sequencer.Assigned.class);
    }

    @Test
    void theRowOfASplitPartitionHasVersion7() throws IOException {
        var _ = split(4);
        Partition plain = Histories.get(rows, 0);
        List<Partition> partitions = List.of(
                plain,
                plain.with(new TimeOrder(List.of(new TimeOrder.Step(3, 2)), 7, true, new TimeOrder.Empty(1, 2))));
        List<String> lines = partitions.stream()
                .map(one -> HexFormat.of().formatHex(PartitionRow.encode(one)))
                .toList();
        if (Boolean.getBoolean("millrace.rewrite")) {
            Files.write(GOLDEN, lines);
        }

        assertThat(Files.readAllLines(GOLDEN))
                .isEqualTo(lines)
                .map(line -> PartitionRow.decode(plain.handle(), HexFormat.of().parseHex(line)))
                .isEqualTo(partitions);
    }
}
