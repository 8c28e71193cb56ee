package io.millrace.replication.state;

import io.millrace.record.BatchHeader;
import io.millrace.replication.state.apply.Applier;
import io.millrace.replication.state.mode.WriteState;
import io.millrace.replication.state.row.OpenRows;
import io.millrace.replication.state.row.PartitionRow;
import io.millrace.replication.state.row.PositionRow;
import io.millrace.replication.state.row.ProducerRow;
import io.millrace.replication.state.row.ShardRow;
import io.millrace.replication.state.sequence.Sequencer;
import io.millrace.replication.state.transaction.Participation;
import io.millrace.storage.Extent;
import io.millrace.storage.Family;
import io.millrace.storage.Rows;
import io.millrace.storage.index.MemoryRows;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Entries and rows for tests of the state. */
public final class Histories {
    public static final UUID TOPIC = new UUID(0x1111_2222_3333_4444L, 0x5555_6666_7777_8888L);
    private static final byte[] ABOVE_ALL = {-1, -1, -1, -1, -1, -1, -1, -1, -1, -1};

    private Histories() {}

    public static PartitionId partition(int number) {
        return new PartitionId(TOPIC, number);
    }

    /** A header of a batch that was never sent: nothing but the header is looked at. */
    public static BatchHeader batch(int records, long producerId, int epoch, int sequence, long maxTimestamp) {
        return batch(records, 61 + records, producerId, epoch, sequence, maxTimestamp);
    }

    public static BatchHeader batch(
            int records, int size, long producerId, int epoch, int sequence, long maxTimestamp) {
        return new BatchHeader(
                0,
                size,
                -1,
                0xCAFE + records,
                (short) 0,
                records - 1,
                maxTimestamp,
                maxTimestamp,
                producerId,
                (short) epoch,
                sequence,
                records);
    }

    /** A batch of which the sequencer reads the header only. */
    public static NewBatch newBatch(int partition, BatchHeader header) {
        return new NewBatch(
                partition(partition),
                header,
                ByteBuffer.allocate(0),
                NewBatch.ANY_END,
                null,
                false,
                null,
                WriteState.LOCAL,
                null,
                Producer.Content.NO_HASH,
                NewBatch.NOT_ROUTED);
    }

    /** Applies an entry whose payload lies at the start of a file that is named after the index. */
    public static EntryResult apply(Rows rows, long term, long raftIndex, EntryHeader header) {
        int length = header.parts().stream().mapToInt(AppendPart::length).sum() + header.payloadOfCommands();
        Extent payload = length == 0 ? null : new Extent((int) raftIndex, 64, length);
        Applier.Payload bytes =
                header.payloadOfCommands() == 0 ? Applier.Payload.NONE : extent -> ByteBuffer.allocate(extent.length());
        return Applier.apply(
                new EntryContext(term, raftIndex, ShardRow.timeMicros(rows)), header, payload, bytes, rows);
    }

    public static CommandResult execute(Rows rows, long raftIndex, ShardCommand<?> command) {
        return apply(rows, 1, raftIndex, new EntryHeader(raftIndex, List.of(), List.of(command)))
                .results()
                .get(0);
    }

    public static MemoryRows withPartitions(int count) {
        MemoryRows rows = new MemoryRows();
        List<ShardCommand.NewPartition> made = new ArrayList<>();
        for (int number = 0; number < count; number++) {
            made.add(new ShardCommand.NewPartition(partition(number), 0, 0));
        }
        execute(rows, 0, new ShardCommand.CreatePartitions(made));
        return rows;
    }

    public static Partition get(Rows rows, int number) {
        return Objects.requireNonNull(PartitionRow.find(rows, partition(number)));
    }

    /** All rows as text, in order. */
    public static List<String> dump(Rows rows) {
        List<String> dump = new ArrayList<>();
        for (Family family : Family.values()) {
            rows.scan(
                    family,
                    new byte[0],
                    ABOVE_ALL,
                    (key, value) -> dump.add(family + " "
                            + HexFormat.of().formatHex(key) + " = "
                            + HexFormat.of().formatHex(value)));
        }
        return dump;
    }

    public static List<String> dump(Rows rows, Family family) {
        return dump(rows).stream().filter(row -> row.startsWith(family + " ")).toList();
    }

    /** Applied rows as the sequencer asks for them. */
    public static Sequencer.AppliedState applied(Rows rows) {
        return new Sequencer.AppliedState() {
            @Override
            public boolean hasMoved(PartitionId id) {
                return false;
            }

            @Override
            public Participation participation(int partition, long producerId) {
                return OpenRows.get(rows, partition, producerId);
            }

            @Override
            public @Nullable Partition partition(PartitionId id) {
                return PartitionRow.find(rows, id);
            }

            @Override
            public @Nullable Producer producer(int partition, long producerId) {
                return ProducerRow.get(rows, partition, producerId);
            }

            @Override
            public @Nullable Position position(int partition, UUID group) {
                return PositionRow.get(rows, partition, group);
            }
        };
    }
}
