package io.millrace.replication.state.snapshot;

import io.millrace.backup.v1.SnapshotEntry.Block;
import io.millrace.storage.BlockLocation;
import io.millrace.storage.PackId;
import io.millrace.storage.index.AppendTimes;
import io.millrace.storage.index.ExtentRow;

/** Converts blocks to and from their entries in a snapshot. */
public final class BlockEntries {
    private BlockEntries() {}

    public static Block entry(ExtentRow block) {
        BlockLocation location = block.location();
        return Block.newBuilder()
                .setBaseOffset(block.baseOffset())
                .setLastOffset(block.lastOffset())
                .setRepository(location.pack().repository())
                .setPackNumber(location.pack().backup())
                .setPackRandom(location.pack().random())
                .setPosition(location.position())
                .setLength(block.length())
                .setBatches(block.batches())
                .setRecords(block.records())
                .setMaxTimestamp(block.maxTimestamp())
                .setAppendedMillis(block.appendedMillis())
                .addAllEarlierAppends(block.earlier().numbers())
                .setLevel(location.level())
                .build();
    }

    public static PackId pack(Block block) {
        return new PackId(block.getRepository(), block.getPackNumber(), block.getPackRandom());
    }

    public static ExtentRow row(int partition, Block block) {
        return ExtentRow.ofBlock(
                        partition,
                        block.getBaseOffset(),
                        block.getLastOffset(),
                        new BlockLocation(pack(block), block.getPosition(), block.getLevel()),
                        block.getLength(),
                        block.getBatches(),
                        block.getRecords(),
                        block.getMaxTimestamp(),
                        block.getAppendedMillis())
                .with(AppendTimes.of(block.getEarlierAppendsList()));
    }
}
