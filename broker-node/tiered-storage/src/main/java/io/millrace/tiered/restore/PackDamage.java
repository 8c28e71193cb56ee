package io.millrace.tiered.restore;

import io.millrace.backup.v1.PackIndex;
import io.millrace.objects.format.ObjectId;
import io.millrace.objects.format.PackWriter;
import io.millrace.objects.format.Packs;
import io.millrace.objects.format.Repository;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.tiered.gc.PackUsage;
import io.millrace.tiered.repository.OverlappedReads;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;

/**
 * The damage that reading a pack has found.
 *
 * @param reason names the pack
 * @param affects selects the blocks by their positions
 */
record PackDamage(String reason, IntPredicate affects) {
    /** Compares the live blocks of a pack with the checksums in its index. Blocks, and throws if the store refuses a read. */
    static Optional<PackDamage> find(
            Repository repository, ObjectId pack, long size, PackUsage.Live live, OverlappedReads reads) {
        try {
            List<PackIndex.Block> blocks = repository.packIndex(pack, size).getBlocksList().stream()
                    .filter(block -> live.hasBlockAt(block.getPosition()))
                    .toList();
            Set<Integer> intact = new HashSet<>();
            reads.map(ranges(blocks), PackDamage::length, range -> intactPositions(repository, pack, range))
                    .forEachRemaining(intact::addAll);
            Set<Integer> damaged = live.positions()
                    .filter(position -> !intact.contains(position))
                    .boxed()
                    .collect(Collectors.toSet());
            return damaged.isEmpty()
                    ? Optional.empty()
                    : Optional.of(new PackDamage(
                            "object " + repository.packKey(pack) + " fails its checksum", damaged::contains));
        } catch (ObjectStoreException e) {
            if (!e.isLoss()) {
                throw e;
            }
            return Optional.of(new PackDamage(
                    "object " + repository.packKey(pack) + " has a damaged index, so its records cannot be verified",
                    position -> true));
        }
    }

    /** Small blocks share a request. */
    private static List<List<PackIndex.Block>> ranges(List<PackIndex.Block> blocks) {
        List<List<PackIndex.Block>> ranges = new ArrayList<>();
        long limit = -1;
        for (PackIndex.Block block : blocks) {
            if (end(block) > limit) {
                ranges.add(new ArrayList<>());
                limit = (long) block.getPosition() + PackWriter.BLOCK_BYTES;
            }
            ranges.get(ranges.size() - 1).add(block);
        }
        return ranges;
    }

    private static List<Integer> intactPositions(Repository repository, ObjectId pack, List<PackIndex.Block> range) {
        int start = range.get(0).getPosition();
        ByteBuffer bytes = ByteBuffer.wrap(repository.readPack(pack, start, length(range)));
        return range.stream()
                .filter(block -> Packs.checksum(bytes.slice(block.getPosition() - start, block.getLength()))
                        == block.getCrc32C())
                .map(PackIndex.Block::getPosition)
                .toList();
    }

    private static int length(List<PackIndex.Block> range) {
        return end(range.get(range.size() - 1)) - range.get(0).getPosition();
    }

    private static int end(PackIndex.Block block) {
        return block.getPosition() + block.getLength();
    }
}
