package io.millrace.tiered.gc;

import com.google.common.collect.Iterables;
import io.millrace.backup.v1.PackIndex;
import io.millrace.broker.metadata.backup.ErasedTopics;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.objects.format.Manifest;
import io.millrace.objects.format.Repository;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.storage.PackId;
import io.millrace.tiered.repository.OverlappedReads;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The result of comparing the packs with the newest restore point: which are to be vacated, and which erasures are done.
 *
 * @param liveBytes that the restore point names in the cluster's own repository
 * @param deadBytes the other bytes of the packs there
 * @param erased packs that the restore point names, and that may contain erased records
 * @param lost packs that it names in any repository, and that are missing or too short. Their local blocks can be uploaded again
 * @param others packs of other repositories, and then old ones that are less than half live
 * @param clean the topics of pending erasures that no pack in {@code erased} concerns
 */
public record PackSurvey(
        long liveBytes, long deadBytes, List<PackId> erased, List<PackId> lost, List<PackId> others, List<UUID> clean) {
    /** Maximum length of {@link #others}. A later survey finds the rest. */
    private static final int MAX_PACKS = 100_000;

    /** An estimate of the memory for the index of a pack, whose size is not known before it is read. */
    static final int INDEX_BYTES = 1 << 20;

    /** Returns all packs that are to be vacated, the most urgent first. */
    public Iterable<PackId> vacated() {
        return Iterables.concat(erased, lost, others);
    }

    /**
     * @param number that the cluster's rows use for the repository
     * @param oldUpTo packs with a higher number are not rewritten for being sparse
     * @param topics returns the topic with an id; null: there is none
     * @param check throws if the work is to end. Like {@code topics}, it runs on any thread
     */
    public record Surveyor(
            Repository repository,
            int number,
            long oldUpTo,
            ErasedTopics erasures,
            Function<UUID, @Nullable Topic> topics,
            OverlappedReads requests,
            Runnable check) {
        /** Blocks. Fails unless all snapshots of the restore point can be read. */
        public PackSurvey survey(Manifest newest) {
            newest.metadata().forEach(repository::readPart);
            PackUsage usage = PackUsage.read(repository, newest, check);
            Map<UUID, Long> pending = new HashMap<>();
            erasures.pending().forEach((topic, erasure) -> {
                if (erasure.backup() < newest.id().number()) {
                    pending.put(topic, erasure.backup());
                }
            });
            List<Repository.Listed> suspects = new ArrayList<>();
            Set<PackId> sparse = new LinkedHashSet<>();
            long liveBytes = 0;
            long allBytes = 0;
            for (Repository.Listed listed : (Iterable<Repository.Listed>) repository.packs()::iterator) {
                check.run();
                PackId pack = id(listed);
                PackUsage.Live live = listed.complete() ? usage.of(pack) : null;
                allBytes += listed.size();
                if (live == null) {
                    continue;
                }
                live.found(listed.size());
                liveBytes += Math.min(live.bytes(), listed.size());
                if (!possibleErasures(listed, pending).isEmpty()) {
                    suspects.add(listed);
                }
                if (pack.backup() <= oldUpTo && CollectionRules.isSparse(listed.size(), live.bytes(), live.blocks())) {
                    sparse.add(pack);
                }
            }
            Set<UUID> clean = new HashSet<>(pending.keySet());
            List<PackId> erased = new ArrayList<>();
            Iterator<Set<UUID>> found = requests.map(
                    suspects,
                    any -> INDEX_BYTES,
                    listed -> erasuresIn(listed, Objects.requireNonNull(usage.of(id(listed))), pending));
            for (Repository.Listed listed : suspects) {
                Set<UUID> concerned = found.next();
                if (!concerned.isEmpty()) {
                    clean.removeAll(concerned);
                    erased.add(id(listed));
                    sparse.remove(id(listed));
                }
            }
            newest.repositories().forEach((other, id) -> {
                if (other != number) {
                    find(new Repository(repository.store(), id), other, usage);
                }
            });
            Stream<PackId> foreign = usage.packs().stream()
                    .filter(pack -> pack.repository() != number && usage.isFound(pack))
                    .sorted(Comparator.comparingLong(PackId::backup).reversed());
            return new PackSurvey(
                    liveBytes,
                    allBytes - liveBytes,
                    erased,
                    usage.packs().stream()
                            .filter(pack -> !usage.isFound(pack))
                            .limit(MAX_PACKS)
                            .toList(),
                    Stream.concat(foreign, sparse.stream()).limit(MAX_PACKS).toList(),
                    List.copyOf(clean));
        }

        private PackId id(Repository.Listed pack) {
            return new PackId(number, pack.id().number(), pack.id().random());
        }

        /** Notes which packs another repository has. It may have been deleted too early. */
        private void find(Repository other, int otherNumber, PackUsage usage) {
            if (other.exists()) {
                other.packs().filter(Repository.Listed::complete).forEach(listed -> {
                    check.run();
                    PackUsage.Live live = usage.of(new PackId(
                            otherNumber, listed.id().number(), listed.id().random()));
                    if (live != null) {
                        live.found(listed.size());
                    }
                });
            }
        }

        /**
         * Returns the topics whose erased records a pack is old enough to have.
         *
         * @param pending by topic, the last backup that may have uploaded its erased records
         */
        private static Set<UUID> possibleErasures(Repository.Listed pack, Map<UUID, Long> pending) {
            Set<UUID> possible = new HashSet<>();
            pending.forEach((topic, backup) -> {
                if (pack.id().number() <= backup) {
                    possible.add(topic);
                }
            });
            return possible;
        }

        /** Returns the erased topics of which a pack may have a dead block. */
        private Set<UUID> erasuresIn(Repository.Listed pack, PackUsage.Live live, Map<UUID, Long> pending) {
            check.run();
            Set<UUID> possible = possibleErasures(pack, pending);
            PackIndex index;
            try {
                index = repository.packIndex(pack.id(), pack.size());
            } catch (ObjectStoreException e) {
                if (e.isLoss()) {
                    return possible;
                }
                throw e;
            }
            Set<UUID> withDeadBlocks = new HashSet<>();
            for (PackIndex.Block block : index.getBlocksList()) {
                if (!live.hasBlockAt(block.getPosition())) {
                    withDeadBlocks.add(IdBytes.id(block.getTopicId()));
                }
            }
            possible.removeIf(erased -> withDeadBlocks.stream().noneMatch(indexed -> mayBe(erased, indexed)));
            return possible;
        }

        /** The blocks of a restored topic have a former id in the index. Those of a deleted topic are not known. */
        private boolean mayBe(UUID erased, UUID indexed) {
            Topic topic = topics.apply(erased);
            if (topic == null) {
                return erased.equals(ErasedTopics.ALL_TOPICS) || topics.apply(indexed) == null;
            }
            return erased.equals(indexed) || topic.formerIds().contains(indexed);
        }
    }
}
