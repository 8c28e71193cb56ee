package io.millrace.replication.state.tier;

import io.millrace.internal.v1.BlockExtent;
import io.millrace.internal.v1.CommitBlocksCommand;
import io.millrace.internal.v1.PackLocation;
import io.millrace.replication.state.UnknownEntryException;
import io.millrace.replication.state.tier.TieringCommand.CommitBlocks;
import io.millrace.replication.state.tier.TieringCommand.NewBlock;
import io.millrace.storage.BlockLocation;
import io.millrace.storage.PackId;
import io.millrace.storage.index.AppendTimes;
import io.millrace.storage.index.ExtentRow;
import java.util.function.Supplier;

/** Converts blocks to and from their messages. An invalid message is an {@link UnknownEntryException}. */
public final class BlockMessages {
    private BlockMessages() {}

    public static PackLocation encode(BlockLocation location) {
        return PackLocation.newBuilder()
                .setRepository(location.pack().repository())
                .setBackup(location.pack().backup())
                .setRandom(location.pack().random())
                .setPosition(location.position())
                .setLevel(location.level())
                .build();
    }

    public static BlockExtent encode(ExtentRow block) {
        return BlockExtent.newBuilder()
                .setPartition(block.partition())
                .setBaseOffset(block.baseOffset())
                .setLastOffset(block.lastOffset())
                .setLocation(encode(block.location()))
                .setLength(block.length())
                .setBatches(block.batches())
                .setRecords(block.records())
                .setMaxTimestamp(block.maxTimestamp())
                .setAppendedMillis(block.appendedMillis())
                .addAllEarlierAppends(block.earlier().numbers())
                .build();
    }

    public static BlockLocation decode(PackLocation in) {
        return valid(() -> new BlockLocation(
                new PackId(in.getRepository(), in.getBackup(), in.getRandom()), in.getPosition(), in.getLevel()));
    }

    public static ExtentRow decode(BlockExtent in) {
        return valid(() -> ExtentRow.ofBlock(
                        in.getPartition(),
                        in.getBaseOffset(),
                        in.getLastOffset(),
                        decode(in.getLocation()),
                        in.getLength(),
                        in.getBatches(),
                        in.getRecords(),
                        in.getMaxTimestamp(),
                        in.getAppendedMillis())
                .with(AppendTimes.of(in.getEarlierAppendsList())));
    }

    public static CommitBlocks decode(CommitBlocksCommand in) {
        return valid(() -> new CommitBlocks(
                in.getBackup(),
                in.getBlocksList().stream()
                        .map(one -> new NewBlock(decode(one.getBlock()), one.getSeen()))
                        .toList()));
    }

    private static <T> T valid(Supplier<T> decoder) {
        try {
            return decoder.get();
        } catch (IllegalArgumentException e) {
            throw new UnknownEntryException("invalid block: " + e.getMessage(), e);
        }
    }
}
