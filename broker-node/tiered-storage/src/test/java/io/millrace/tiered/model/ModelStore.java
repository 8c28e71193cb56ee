package io.millrace.tiered.model;

import static io.millrace.replication.tier.BlockInvariants.require;

import io.millrace.objects.format.ManifestId;
import io.millrace.objects.format.ObjectId;
import io.millrace.replication.tier.MemoryPacks;
import io.millrace.storage.PackId;
import io.millrace.tiered.gc.CollectionRules;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The objects of a repository, with models of garbage collection and of restores. */
final class ModelStore {
    final MemoryPacks packs = new MemoryPacks();

    /** The packs that each restore point names, by its number. */
    private final NavigableMap<Long, Set<PackId>> manifests = new TreeMap<>();

    private final List<Long> locks = new ArrayList<>();

    /** The packs that restored clusters use. */
    private final List<Set<PackId>> restored = new ArrayList<>();

    /** The oldest restore point that is kept. */
    private long oldest;

    int deletedPacks;

    void putManifest(long backup, Set<PackId> named) {
        manifests.put(backup, named);
    }

    /** Checks that the packs of all kept restore points and of all restored clusters exist. */
    void check() {
        manifests.tailMap(oldest, true).values().forEach(named -> requireStored("DELETED", named));
        restored.forEach(named -> requireStored("LOCKED", named));
    }

    void requireStored(String invariant, Collection<PackId> named) {
        named.forEach(pack -> require(invariant, packs.packs.containsKey(pack), pack));
    }

    /** Returns the steps of a garbage collection. A wrong clock may choose any restore point as the oldest. */
    List<Runnable> collection(Random random) {
        List<ManifestId> points = manifests.keySet().stream()
                .map(number -> new ManifestId(number, number, 0))
                .toList();
        ManifestId kept = CollectionRules.oldestKept(points, oldest, random.nextLong(oldest + 8));
        if (kept == null) {
            return List.of();
        }
        long chosen = kept.number();
        oldest = chosen;
        Set<PackId> named = Objects.requireNonNull(manifests.get(chosen));
        List<ObjectId> seenLocks = new ArrayList<>();
        List<PackId> garbage = new ArrayList<>();
        return List.of(
                () -> manifests.headMap(chosen).clear(),
                () -> locks.forEach(lock -> seenLocks.add(new ObjectId(lock, 0))),
                () -> {
                    if (manifests.containsKey(chosen)) {
                        garbage.addAll(packs.packs.keySet());
                        garbage.removeIf(pack -> named.contains(pack)
                                || !CollectionRules.isCollectable(
                                        new ObjectId(pack.backup(), pack.random()), chosen, seenLocks));
                    }
                },
                () -> garbage.forEach(pack -> deletedPacks += packs.packs.remove(pack) == null ? 0 : 1));
    }

    /** Returns the steps of a restore into another cluster, which uses the packs until it has copied them. */
    List<Runnable> restore(Random random) {
        // A late manifest below the oldest one may be incomplete. The real restore finds that in a listing.
        Long chosen = pick(manifests.tailMap(oldest, true).navigableKeySet(), random);
        if (chosen == null) {
            return List.of();
        }
        Set<PackId> used = new HashSet<>();
        restored.add(used);
        List<Runnable> steps = new ArrayList<>();
        steps.add(() -> locks.add(chosen));
        steps.add(() -> used.addAll(manifests.getOrDefault(chosen, Set.of())));
        steps.addAll(Collections.nCopies(random.nextInt(200), () -> {}));
        steps.add(used::clear);
        steps.add(() -> locks.remove(chosen));
        return steps;
    }

    private static @Nullable Long pick(NavigableSet<Long> numbers, Random random) {
        return numbers.isEmpty() ? null : List.copyOf(numbers).get(random.nextInt(numbers.size()));
    }
}
