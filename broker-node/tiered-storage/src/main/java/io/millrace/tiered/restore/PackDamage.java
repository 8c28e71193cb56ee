package io.millrace.tiered.restore;

import io.millrace.backup.v1.PackIndex;
import io.millrace.objects.format.ObjectId;
import io.millrace.objects.format.PackWriter;
import io.millrace.objects.format.Packs;
import io.millrace.objects.format.Repository;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.tiered.gc.PackUsage;
import java.nio.ByteBuffer;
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
    static Optional<PackDamage> find(Repository repository, ObjectId pack, long size, PackUsage.Live live) {
        try {
            List<PackIndex.Block> blocks = repository.packIndex(pack, size).getBlocksList().stream()
                    .filter(block -> live.hasBlockAt(block.getPosition()))
                    .toList();
            Set<Integer> intact = intactPositions(repository, pack, blocks);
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
    private static Set<Integer> intactPositions(Repository repository, ObjectId pack, List<PackIndex.Block> blocks) {
        Set<Integer> intact = new HashSet<>();
        ByteBuffer range = ByteBuffer.allocate(0);
        int start = 0;
        for (PackIndex.Block block : blocks) {
            if (end(block) > start + range.limit()) {
                start = block.getPosition();
                int wanted = Math.min(PackWriter.BLOCK_BYTES, end(blocks.get(blocks.size() - 1)) - start);
                range = ByteBuffer.wrap(repository.readPack(pack, start, Math.max(block.getLength(), wanted)));
            }
            if (Packs.checksum(range.slice(block.getPosition() - start, block.getLength())) == block.getCrc32C()) {
                intact.add(block.getPosition());
            }
        }
        return intact;
    }

    private static int end(PackIndex.Block block) {
        return block.getPosition() + block.getLength();
    }
}
