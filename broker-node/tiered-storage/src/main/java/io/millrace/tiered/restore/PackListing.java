package io.millrace.tiered.restore;

import io.millrace.backup.v1.SnapshotEntry;
import io.millrace.objects.format.ObjectId;
import io.millrace.objects.format.Repository;
import io.millrace.replication.state.snapshot.BlockEntries;
import io.millrace.tiered.repository.PackState;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The sizes of the packs that a restore point can use. Each repository is listed once, when it is first needed, and takes
 * about 100 bytes for each pack. Not thread safe.
 */
final class PackListing {
    private final RestorePoint point;
    private final Map<Integer, Map<ObjectId, Long>> sizes = new HashMap<>();

    PackListing(RestorePoint point) {
        this.point = point;
    }

    /** Returns why a block cannot be read; null: its pack exists, and is long enough. Blocks. */
    @Nullable
    String defect(SnapshotEntry.Block block) {
        ObjectId pack = new ObjectId(block.getPackNumber(), block.getPackRandom());
        long size = sizes.computeIfAbsent(block.getRepository(), this::list).getOrDefault(pack, PackState.NO_SIZE);
        PackState state = PackState.of(size, BlockEntries.row(0, block));
        if (state == PackState.PRESENT) {
            return null;
        }
        return "object " + point.repository(block.getRepository()).packKey(pack)
                + (state == PackState.MISSING ? " is missing" : " is truncated");
    }

    private Map<ObjectId, Long> list(int number) {
        Repository repository = point.repository(number);
        if (!repository.exists()) {
            point.repository().requireExists(); // otherwise the whole store is unavailable
            return Map.of();
        }
        return repository
                .packs()
                .filter(Repository.Listed::complete)
                .collect(Collectors.toMap(Repository.Listed::id, Repository.Listed::size));
    }
}
