package io.millrace.tiered.read;

import com.google.common.collect.Iterators;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.record.BatchHeader;
import io.millrace.replication.extent.ExtentReader.Damage;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.row.EpochRow;
import io.millrace.storage.index.ExtentRow;
import io.millrace.tiered.read.StoredBlocks.Content;
import io.millrace.tiered.repository.OverlappedReads;
import io.millrace.tiered.repository.PackState;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads a shard's blocks from the object store, and checks them as a consumer's read would. Thread safe. Calls block,
 * and throw if the store is unreachable or refuses the read.
 */
record BlockReadBack(StoredBlocks store, Shard shard) {
    /** Blocks share a request if they fit into a range of this size. */
    private static final int MAX_RANGE_BYTES = 4 << 20;

    /** Returns the first unreadable range of a block, or null if the block is intact. */
    @Nullable
    Damage damage(ExtentRow block) {
        return damage(block, store.read(block));
    }

    /** Returns, for the blocks of each pack in turn, those that were read and found intact. It reads ahead. */
    Iterator<Set<ExtentRow>> intact(Collection<List<ExtentRow>> packs, OverlappedReads reads) {
        List<List<List<ExtentRow>>> rangesByPack =
                packs.stream().map(BlockReadBack::ranges).toList();
        Iterator<Set<ExtentRow>> results =
                reads.map(rangesByPack.stream().flatMap(List::stream).toList(), StoredBlocks::rangeBytes, this::intact);
        return Iterators.transform(rangesByPack.iterator(), ranges -> {
            Set<ExtentRow> intact = new HashSet<>();
            Iterators.limit(results, ranges.size()).forEachRemaining(intact::addAll);
            return intact;
        });
    }

    private Set<ExtentRow> intact(List<ExtentRow> range) {
        Set<ExtentRow> intact = new HashSet<>();
        try {
            List<Content> contents = store.readRange(range);
            for (int i = 0; i < range.size(); i++) {
                if (damage(range.get(i), contents.get(i)) == null) {
                    intact.add(range.get(i));
                }
            }
        } catch (ObjectStoreException e) {
            if (!e.isLoss()) {
                throw e;
            }
        }
        return intact;
    }

    private static List<List<ExtentRow>> ranges(List<ExtentRow> blocks) {
        List<ExtentRow> sorted = new ArrayList<>(blocks);
        sorted.sort(Comparator.comparingLong(block -> block.location().position()));
        List<List<ExtentRow>> ranges = new ArrayList<>();
        long limit = 0;
        for (ExtentRow block : sorted) {
            if (PackState.neededSize(block) > limit) {
                ranges.add(new ArrayList<>());
                limit = (long) block.location().position() + MAX_RANGE_BYTES;
            }
            ranges.get(ranges.size() - 1).add(block);
        }
        return ranges;
    }

    /** The checksum of a batch does not cover its leader epoch, so that is compared with the index. */
    @Nullable
    Damage damage(ExtentRow block, Content content) {
        ByteBuffer bytes = content.bytes();
        if (bytes == null || content.damage() != null) {
            return content.damage();
        }
        int expected = shard.blockIndex()
                .read(rows -> EpochRow.epochAt(EpochRow.all(rows, block.partition()), block.baseOffset()));
        int found = BatchHeader.read(bytes, 0).partitionLeaderEpoch();
        return found == expected
                ? null
                : StoredBlocks.lost(block, "the block has leader epoch " + found + ", expected " + expected);
    }
}
