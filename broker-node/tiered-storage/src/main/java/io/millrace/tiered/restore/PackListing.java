package io.millrace.tiered.restore;

import io.millrace.backup.v1.SnapshotEntry;
import io.millrace.objects.format.ObjectId;
import io.millrace.objects.format.Repository;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.replication.state.snapshot.BlockEntries;
import io.millrace.storage.PackId;
import io.millrace.tiered.gc.PackUsage;
import io.millrace.tiered.repository.OverlappedReads;
import io.millrace.tiered.repository.PackState;
import io.millrace.tiered.repository.Repositories;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The sizes of the packs that a restore point can use, and the damage in those that were read. Each repository is listed
 * once, when it is first needed, and takes about 100 bytes for each pack. Not thread safe.
 */
final class PackListing {
    private final RestorePoint point;
    private final Map<Integer, Map<ObjectId, Long>> sizes = new HashMap<>();
    private final Map<PackId, PackDamage> damage = new HashMap<>();
    private final Set<ObjectId> archived = new HashSet<>();
    private final Set<String> withoutDescription = new TreeSet<>();

    /** The keys of the archived packs among those of the checked blocks. */
    private final NavigableSet<String> neededArchives = new TreeSet<>();

    PackListing(RestorePoint point) {
        this.point = point;
    }

    private long size(PackId pack) {
        return sizes.computeIfAbsent(pack.repository(), this::list)
                .getOrDefault(Repositories.objectId(pack), PackState.NO_SIZE);
    }

    /** Reads blocks of a pack, and returns whether they are intact. Blocks. */
    boolean read(PackId pack, PackUsage.Live blocks, OverlappedReads reads) {
        long size = size(pack);
        if (size == PackState.NO_SIZE) {
            return false;
        }
        Repository repository = point.repository(pack.repository());
        ObjectId id = Repositories.objectId(pack);
        try {
            PackDamage.find(repository, id, size, blocks, reads).ifPresent(found -> damage.put(pack, found));
        } catch (ObjectStoreException e) {
            if (e.kind() != ObjectStoreException.Kind.DENIED || !archived.contains(id)) {
                throw e;
            }
            damage.put(pack, new PackDamage("object " + repository.packKey(id) + " is archived", position -> true));
        }
        return !damage.containsKey(pack);
    }

    /** Returns why a block cannot be read; null: its pack is long enough, and no damage was found. Blocks. */
    @Nullable
    String defect(SnapshotEntry.Block block) {
        ObjectId pack = new ObjectId(block.getPackNumber(), block.getPackRandom());
        PackState state = PackState.of(size(BlockEntries.pack(block)), BlockEntries.row(0, block));
        if (state == PackState.PRESENT) {
            if (archived.contains(pack)) {
                neededArchives.add(point.repository(block.getRepository()).packKey(pack));
            }
            PackDamage found = damage.get(BlockEntries.pack(block));
            return found != null && found.affects().test(block.getPosition()) ? found.reason() : null;
        }
        return "object " + point.repository(block.getRepository()).packKey(pack)
                + (state == PackState.MISSING ? " is missing" : " is truncated");
    }

    /** An archived pack is no defect, because it keeps its storage class while a retrieval makes it readable. */
    List<String> warnings() {
        List<String> warnings = new ArrayList<>();
        for (String repository : withoutDescription) {
            warnings.add("Repository " + repository + " lacks repository.json. Check for an unfinished copy of the"
                    + " store, and for a lifecycle rule that deletes objects.");
        }
        if (!neededArchives.isEmpty()) {
            warnings.add("Packs of this restore point are archived: " + neededArchives.size() + ", such as "
                    + neededArchives.first() + ". Their records cannot be read without a retrieval. Remove the"
                    + " bucket's lifecycle rule, and move its objects to a storage class with immediate reads.");
        }
        return warnings;
    }

    private Map<ObjectId, Long> list(int number) {
        Repository repository = point.repository(number);
        if (!repository.hasDescription()) {
            if (!repository.exists()) {
                point.repository().requireExists(); // otherwise the whole store is unavailable
                return Map.of();
            }
            withoutDescription.add(repository.id());
        }
        Map<ObjectId, Long> listed = new HashMap<>();
        repository.packs().filter(Repository.Listed::complete).forEach(pack -> {
            listed.put(pack.id(), pack.size());
            if (pack.archived()) {
                archived.add(pack.id());
            }
        });
        return listed;
    }
}
