package io.millrace.tiered.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testing.Mutant;
import io.millrace.testing.Nightly;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongFunction;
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
                "number of the backup | DELETED | state/command/TieringCommands | command.backup() != last | false",
                "digest | ERASED | state/command/BlockChanges | ExtentRows.digest(extents) != uploaded.seen() | false",
                "a replacement drops blocks | ERASED | state/row/BlockRows | block -> dropUploaded(rows, block) | block -> {}",
                "last stable offset | STABLE | state/command/BlockChanges | block.lastOffset() >= partition.lastStableOffset() | false"
            })
    void aSeedFailsWithout(
            String rule, String violation, String type, String text, String replacement, @TempDir Path directory)
            throws Exception {
        findSeed(BackupModel.class, BackupModel::failure, rule, violation, edit(type, text, replacement), directory);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "lock | LOCKED | gc/CollectionRules | !isLocked(object.number(), locks) | true",
                "an unknown token fences | TWO_WRITERS | backup/BackupState | && !begun.contains(manifest) | && false",
                "a known number is not enough | TWO_WRITERS | backup/BackupState | !begun.contains(manifest) | manifest.number() > lastNumber()",
                "the metadata decides on a fence | FENCED | backup/BackupState | !isForeign(manifest) | false",
                "a fenced cluster locks | CLONE | gc/CollectionRules | state.lastNumber(), token | 0, token",
                "locks are listed after the manifests are deleted | LOCKED | gc/GarbageCollector | locks.addAll(repository.lockIds()); | ;",
                "the first listing counts too | DELETED | gc/GarbageCollector | locks.addAll(repository.lockIds()); | locks.clear(); locks.addAll(repository.lockIds());",
                "the second commit | DEPOSED | gc/GarbageCollector | restoreLocks(commit.get(), kept) | restoreLocks(unused, kept)",
                "the metadata keeps restored objects | DELETED | gc/CollectionRules | restored == 0 | true",
                "earlier restores count too | DELETED | backup/BackupState | restore.getEarlierOwnObjects() | 0",
                "the lock of a clone differs | CLONE | gc/OwnLocks | RESTORE_INTO + own.id() | RESTORE",
                "earlier restore points keep their locks | DELETED | gc/OwnLocks | !isUsedBefore(id, state, kept) | true",
                "a full store keeps locked packs | LOCKED | gc/DeadPacks | !CollectionRules.isLocked(pack.id().number(), locks) | true"
            })
    void aSeedOfCollectionsFailsWithout(
            String rule, String violation, String type, String text, String replacement, @TempDir Path directory)
            throws Exception {
        findSeed(
                CollectionModel.class,
                CollectionModel::failure,
                rule,
                violation,
                edit(type, text, replacement),
                directory);
    }

    private static Mutant.Edit edit(String type, String text, String replacement) {
        String sources = switch (type.substring(0, type.indexOf('/'))) {
            case "gc" -> "src/main/java/io/millrace/tiered/";
            case "backup" -> "../metadata/src/main/java/io/millrace/broker/metadata/";
            default -> "../../replication/shard/src/main/java/io/millrace/replication/";
        };
        return new Mutant.Edit(sources + type + ".java", text, replacement);
    }

    private static void findSeed(
            Class<?> model,
            LongFunction<String> unchanged,
            String rule,
            String violation,
            Mutant.Edit edit,
            Path directory)
            throws Exception {
        try (Mutant mutant = Mutant.compile(List.of(edit), directory)) {
            long seed = 0;
            while (!mutant.failure(model, seed).startsWith(violation)) {
                assertThat(++seed).as("seeds that pass without the rule").isLessThan(MAX_SEEDS);
            }
            System.out.println("Without the rule '" + rule + "', seed " + seed + " fails");
            assertThat(unchanged.apply(seed)).isEmpty();
        }
    }
}
