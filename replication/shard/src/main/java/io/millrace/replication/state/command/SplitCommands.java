package io.millrace.replication.state.command;

import static io.millrace.replication.state.command.WireValues.bytes;
import static io.millrace.replication.state.command.WireValues.map;
import static io.millrace.replication.state.command.WireValues.uuid;

import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand.PartitionsSplit;
import io.millrace.replication.state.ShardCommand.SplitPartitions;
import io.millrace.replication.state.row.PartitionRow;
import java.util.ArrayList;
import java.util.List;

/** The command that ends the routing of a topic's keys among its former number of partitions. */
final class SplitCommands {
    static final List<CommandType<?, ?>> TYPES = List.of(CommandType.of(
                    SplitPartitions.class,
                    wire -> wire.getSplitPartitionsBuilder(),
                    (c, out) -> out.setTopicId(bytes(c.topic()))
                            .addAllNumbers(c.numbers())
                            .setPartitionCount(c.partitionCount()),
                    in -> new SplitPartitions(
                            uuid(in.getTopicId()),
                            map(
                                    in.getNumbersList(),
                                    number -> WireValues.partition(in.getTopicId(), number)
                                            .number()),
                            in.getPartitionCount()),
                    SplitCommands::apply)
            .forwarded(
                    wire -> wire.getPartitionsSplitBuilder(),
                    (r, out) -> out.addAllEnds(r.ends()),
                    in -> new PartitionsSplit(in.getEndsList())));

    private SplitCommands() {}

    private static CommandResult apply(SplitPartitions command, ApplyContext context) {
        List<Partition> found = new ArrayList<>();
        for (PartitionId id : command.partitions()) {
            Partition partition = PartitionRow.find(context.rows(), id);
            if (partition == null) {
                return PositionCommands.unknownPartition(id);
            }
            found.add(partition);
        }
        for (Partition partition : found) {
            PartitionRow.put(context.rows(), partition.with(partition.write().splitInto(command.partitionCount())));
            context.changedPartitions().accept(partition.handle());
        }
        return new PartitionsSplit(found.stream().map(Partition::logEnd).toList());
    }
}
