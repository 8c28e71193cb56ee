package io.millrace.tiered.upload;

import io.millrace.backup.v1.PackIndex;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.objects.format.ObjectId;
import io.millrace.objects.format.PackWriter;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.shard.ShardSnapshot.BuiltBlock;
import io.millrace.replication.state.tier.BlockPlan;
import io.millrace.replication.state.tier.TieringCommand.NewBlock;
import io.millrace.storage.PackId;
import io.millrace.storage.index.ExtentRow;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Collects the blocks of a shard in packs. It uploads each pack, and then commits its blocks. Not thread safe. */
final class PackUploads {
    private final Run run;
    private final Shard shard;
    private final Consumer<ExtentRow> uploaded;
    private final List<NewBlock> blocks = new ArrayList<>();
    private PackWriter pack = new PackWriter();
    private ObjectId id;

    /** Whether the pack replaces blocks, whose former packs may then be deleted. */
    private boolean replaces;

    /** @param uploaded receives each block once it is in the store, also if the shard has skipped it */
    PackUploads(Run run, Shard shard, Consumer<ExtentRow> uploaded) {
        this.run = run;
        this.shard = shard;
        this.uploaded = uploaded;
        this.id = run.newObjectId();
    }

    void add(BuiltBlock block) {
        BlockPlan plan = block.plan();
        replaces |= plan.replaces();
        PackIndex.Block added = pack.add(
                run.topicName(plan.id()),
                PackIndex.Block.newBuilder()
                        .setTopicId(IdBytes.of(plan.id().topic()))
                        .setPartition(plan.id().number())
                        .setBaseOffset(plan.baseOffset())
                        .setLastOffset(plan.lastOffset())
                        .setLeaderEpoch(plan.leaderEpoch())
                        .setBatches(plan.batches())
                        .setRecords(plan.records())
                        .setMaxTimestamp(plan.maxTimestamp())
                        .setAppendedMillis(plan.appendedMillis()),
                block.bytes());
        blocks.add(plan.at(new PackId(run.repositoryNumber(), id.number(), id.random()), added.getPosition()));
        if (pack.isFull()) {
            flush();
        }
    }

    /** Uploads and commits the blocks that are not in the store yet. */
    void flush() {
        if (pack.isEmpty()) {
            return;
        }
        run.check();
        if (replaces) {
            run.repository().putVerifiedPack(id, pack);
        } else {
            var _ = run.repository().putPack(id, pack);
        }
        pack = new PackWriter();
        id = run.newObjectId();
        var _ = shard.blockCommands().commit(run.number(), blocks);
        blocks.forEach(block -> uploaded.accept(block.block()));
        blocks.clear();
    }
}
