package io.millrace.tiered.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testing.Mutant;
import io.millrace.testing.Nightly;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Shows that the model detects faults: without any one of these rules, a seed fails in the expected way. */
@Nightly
class BackupRulesTest {
    private static final int MAX_SEEDS = 1_000;

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "writes wait | CAUSE | write/WriteQueue | first.queuedNanos() - snapshot.earliestNanos() >= 0 | false",
                "a missed interval | CAUSE | write/WriteQueue | nanoTime.getAsLong() - snapshot.earliestNanos() >= 0 | false",
                "a snapshot ends its entry | CAUSE | write/EntryAssembler | instanceof TakeSnapshot) | == null)",
                "fenced partitions are saved | CAUSE | state/snapshot/ShardExport | ReassignmentRow.get(view).isInCutover() | false",
                "digest | ERASED | state/command/BlockChanges | ExtentRows.digest(extents) != uploaded.seen() | false",
                "a replacement drops blocks | ERASED | state/row/BlockRows | block -> dropUploaded(rows, block) | block -> {}",
                "a late shard prevents the manifest | CAUSE | backup/ConsistentSnapshot | !report.getOnTime() | false",
                "a failed broker prevents the manifest | CAUSE | backup/ConsistentSnapshot | fault != null | false",
                "a shard without a leader prevents the manifest | CAUSE | backup/ConsistentSnapshot | !leaders.containsKey(id) | false",
                "clocks are read again | CAUSE | backup/ConsistentSnapshot | !of(clocks, broker).get().agreesWith(later) | false",
                "a shard gets an interval | CAUSE | backup/ConsistentSnapshot | clock.earliest(instant) | clock.latest(instant)",
                "last stable offset | STABLE | state/command/BlockChanges | block.lastOffset() >= partition.lastStableOffset() | false"
            })
    void aSeedFailsWithout(
            String rule, String violation, String type, String text, String replacement, @TempDir Path directory)
            throws Exception {
        findSeed(
                BackupModel.class,
                BackupModel::failure,
                seed -> true,
                rule,
                violation,
                directory,
                edit(type, text, replacement));
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "lock | LOCK_BEFORE_DELETION | LOCKED | gc/CollectionRules | !isLocked(object.number(), locks) | true",
                "an unknown token fences | SAME_NUMBERS | TWO_WRITERS | metadata/backup/BackupState | && !begun.contains(manifest) | && false",
                "a known number is not enough | SAME_NUMBERS | TWO_WRITERS | metadata/backup/BackupState | !begun.contains(manifest) | manifest.number() > lastNumber()",
                "a fenced cluster locks | FENCED_CLONE | CLONE | gc/CollectionRules | state.lastNumber(), token | 0, token",
                "locks are listed after the manifests are deleted | LOCK_BEFORE_DELETION | LOCKED | gc/GarbageCollector | locks.addAll(repository.lockIds()); | ;",
                "the first listing counts too | LOCK_RELEASED | DELETED | gc/GarbageCollector | locks.addAll(repository.lockIds()); | locks.clear(); locks.addAll(repository.lockIds());",
                "the metadata keeps restored objects | CLONE_RELEASES_LOCK | DELETED | gc/CollectionRules | restored == 0 | true",
                "earlier restores count too | CLONE_RELEASES_LOCK | DELETED | metadata/backup/BackupState | restore.getEarlierOwnObjects() | 0",
                "the lock of a clone differs | CLONE_RESTORES | CLONE | gc/OwnLocks | RESTORE_INTO + own.id() | RESTORE",
                "earlier restore points keep their locks | EXPIRED_POINT | DELETED | gc/OwnLocks | !isUsedBefore(id, state, kept) | true",
                "a collection checks its manifest again | OVERTAKEN_COLLECTION | DELETED | gc/GarbageCollector | !repository.hasManifest(oldest.id()) | false",
                "a restore checks its manifest after the lock | LOCK_AFTER_DELETION | LOCKED | restore/RestoreCoordinator | !point.repository().hasManifest(point.manifest().id()) | false",
                "a restore locks | LOCK_BEFORE_DELETION | LOCKED | restore/RestoreCoordinator | !locks().lockRestored(repository, number, restore, wallMillis.getAsLong()) | false",
                "a backup looks for a clone first | SAME_NUMBERS | TWO_WRITERS | backup/BackupSequence | ownership.checkedManifests(ownership.writable(), Long.MAX_VALUE) | 0",
                "a collection commits in its term | DEPOSED_COLLECTOR | DEPOSED | backup/Cleanup | term.metadata().changeBackups(BackupCommand.newBuilder().setKeepFrom(restorePoint)); | if (term.image().backups().oldestKept() < restorePoint) term.metadata().changeBackups(BackupCommand.newBuilder().setKeepFrom(restorePoint));",
                "number of the backup | LATE_COMMIT | DELETED | state/command/TieringCommands | command.backup() != last | false",
                "a full store keeps locked packs | FULL_STORE | LOCKED | gc/DeadPacks | !CollectionRules.isLocked(pack.id().number(), locks) | true"
            })
    void aSeedOfCollectionsFailsWithout(
            String rule,
            Races.Race race,
            String violation,
            String type,
            String text,
            String replacement,
            @TempDir Path directory)
            throws Exception {
        findSeed(race, rule, violation, directory, edit(type, text, replacement));
    }

    @Test
    void aSeedFailsIfACollectionCommitsOnlyOnce(@TempDir Path directory) throws Exception {
        findSeed(
                Races.Race.DEPOSED_COLLECTOR,
                "the second commit",
                "DEPOSED",
                directory,
                edit("gc/GarbageCollector", "var _ = commit.get()", "var first = commit.get()"),
                edit("gc/GarbageCollector", "restoreLocks(commit.get(), kept)", "restoreLocks(first, kept)"));
    }

    /** Either of the two rules keeps a deposed leader from fencing its own cluster. */
    @Test
    void aSeedFailsIfTheMetadataAcceptsAnyFenceFromAnyTerm(@TempDir Path directory) throws Exception {
        findSeed(
                Races.Race.DEPOSED_READER,
                "the metadata decides on a fence",
                "FENCED",
                directory,
                edit("metadata/backup/BackupState", "!isForeign(manifest)", "false"),
                edit("metadata/replica/MetadataTerm", "shared.changedBy(", "true ? shared : shared.changedBy("));
    }

    @Test
    void aSeedFailsIfABackupChoosesItsRepositoryBeforeItBegins(@TempDir Path directory) throws Exception {
        String choice = "Repository repository = ownership.writable();";
        String begin = "BackupState.Begun begun = begin();";
        findSeed(
                Races.Race.LATE_INIT,
                "the repository is chosen last",
                "DELETED",
                directory,
                edit("backup/BackupSequence", choice, ""),
                edit("backup/BackupSequence", begin, choice + begin));
    }

    private static Mutant.Edit edit(String type, String text, String replacement) {
        String sources = switch (type.substring(0, type.indexOf('/'))) {
            case "gc", "backup", "restore" -> "src/main/java/io/millrace/tiered/";
            case "metadata" -> "../metadata/src/main/java/io/millrace/broker/";
            default -> "../../replication/shard/src/main/java/io/millrace/replication/";
        };
        return new Mutant.Edit(sources + type + ".java", text, replacement);
    }

    private static void findSeed(Races.Race race, String rule, String violation, Path directory, Mutant.Edit... edits)
            throws Exception {
        findSeed(
                CollectionModel.class,
                CollectionModel::failure,
                seed -> Races.Race.of(seed) == race,
                rule,
                violation,
                directory,
                edits);
    }

    private static void findSeed(
            Class<?> model,
            LongFunction<String> unchanged,
            LongPredicate isTried,
            String rule,
            String violation,
            Path directory,
            Mutant.Edit... edits)
            throws Exception {
        try (Mutant mutant = Mutant.compile(List.of(edits), directory)) {
            long seed = 0;
            while (!isTried.test(seed) || !mutant.failure(model, seed).startsWith(violation)) {
                assertThat(++seed).as("seeds that pass without the rule").isLessThan(MAX_SEEDS);
            }
            System.out.println("Without the rule '" + rule + "', seed " + seed + " fails");
            assertThat(unchanged.apply(seed)).isEmpty();
        }
    }
}
