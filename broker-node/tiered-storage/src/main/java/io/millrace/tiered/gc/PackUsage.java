package io.millrace.tiered.gc;

import com.google.common.collect.Maps;
import io.millrace.backup.v1.SnapshotEntry;
import io.millrace.objects.format.Manifest;
import io.millrace.objects.format.Repository;
import io.millrace.replication.state.snapshot.BlockEntries;
import io.millrace.replication.state.snapshot.SnapshotMerge;
import io.millrace.storage.PackId;
import io.millrace.tiered.repository.PackState;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The blocks that a restore point names, by pack. It takes about 130 bytes for a pack, and 4 for a block. */
public final class PackUsage {
    private final Map<PackId, Live> packs = new HashMap<>();

    /** The blocks of one pack. */
    public static final class Live {
        private int[] positions = new int[2];
        private int blocks;
        private long bytes;
        private long neededSize;
        private boolean isFound;

        private void add(SnapshotEntry.Block block) {
            if (blocks == positions.length) {
                positions = Arrays.copyOf(positions, 2 * blocks);
            }
            positions[blocks++] = block.getPosition();
            bytes += block.getLength();
            neededSize = Math.max(neededSize, PackState.neededSize(BlockEntries.row(0, block)));
        }

        /** Notes the size of the pack in a listing. */
        void found(long size) {
            isFound = PackState.of(size, neededSize) == PackState.PRESENT;
        }

        public IntStream positions() {
            return Arrays.stream(positions, 0, blocks);
        }

        int blocks() {
            return blocks;
        }

        public long bytes() {
            return bytes;
        }

        public boolean hasBlockAt(int position) {
            return Arrays.binarySearch(positions, 0, blocks, position) >= 0;
        }
    }

    private PackUsage() {}

    /**
     * Reads all snapshots of a restore point. Fails unless it can read them completely.
     *
     * @param check throws if the work is to end
     */
    public static PackUsage read(Repository repository, Manifest manifest, Runnable check) {
        PackUsage usage = new PackUsage();
        forEachEntry(repository, manifest, check, entry -> {
            if (entry.hasBlock()) {
                usage.packs
                        .computeIfAbsent(BlockEntries.pack(entry.getBlock()), pack -> new Live())
                        .add(entry.getBlock());
            }
        });
        usage.packs.values().forEach(live -> Arrays.sort(live.positions, 0, live.blocks));
        return usage;
    }

    /** Passes on the entries of all shards of a restore point. */
    static void forEachEntry(Repository repository, Manifest manifest, Runnable check, Consumer<SnapshotEntry> out) {
        for (Manifest.ShardSnapshot shard : manifest.shards()) {
            check.run();
            SnapshotMerge.merge(
                    repository.readSnapshot(shard.full(), SnapshotEntry.parser()),
                    repository.readSnapshot(shard.differential(), SnapshotEntry.parser()),
                    out);
        }
    }

    /** Returns the size of the blocks in some of the packs. */
    public long bytes(Predicate<PackId> isCounted) {
        return Maps.filterKeys(packs, isCounted::test).values().stream()
                .mapToLong(Live::bytes)
                .sum();
    }

    /** Returns null if the restore point does not name the pack. */
    public @Nullable Live of(PackId pack) {
        return packs.get(pack);
    }

    /** Whether the pack was {@linkplain Live#found found}, and is long enough for its blocks. */
    boolean isFound(PackId pack) {
        Live live = packs.get(pack);
        return live != null && live.isFound;
    }

    public Set<PackId> packs() {
        return Collections.unmodifiableSet(packs.keySet());
    }
}
