package io.millrace.broker.reassign.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testing.Mutant;
import io.millrace.testing.Mutant.Edit;
import io.millrace.testing.Nightly;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Shows that the simulation detects faults: without any one of these rules, a seed fails that passes with it. */
@Nightly
class ReassignmentRulesTest {
    private static final int MAX_SEEDS = 300;
    private static final String SHARD = "../../replication/shard/src/main/java/io/millrace/replication/";
    private static final String METADATA = "../metadata/src/main/java/io/millrace/broker/metadata/";
    private static final String BALANCER = "src/main/java/io/millrace/broker/";

    @TempDir
    Path directory;

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = ';', quoteCharacter = '"', textBlock = """
            one reassignment for each shard; scale/ReassignmentChanges; reassignmentOf(shard) != null; reassignmentOf(shard) != null && false
            whole colocation groups; scale/ReassignmentChanges; return isWhole; return true
            former shards are recorded; scale/ReassignmentChanges; Set.of(request.source(), request.target()); Set.of()
            both shards confirm; scale/ReassignmentChanges; known.confirmed().isEmpty(); false
            gap of leader epochs; reassignment/ExtentExport; fenceTerm + ReassignmentCommand.EPOCH_GAP; fenceTerm
            replaced batches cancel the copy; reassignment/ExtentExport; .replacements() != replacements; .replacements() < 0
            replacements count from the first attempt; reassignment/ExtentExport; replacements = copy.getReplacements(); copy.getReplacements()
            first leases move; apply/ShardMachine; imported.leases().forEach(leaseTimes::imported); imported.leases()
            the end of a fence is a lease; apply/ShardMachine; leaseTimes.resumed(end.resumed()); end.resumed()
            a fence wakes fetches; apply/ShardMachine; fence.partitions().forEach(watchers::tell); fence.partitions()
            a fence ends the state of coordinators; apply/ShardMachine; tenures.resumed(id, raftIndex); id.number()
            a new leader cancels a cutover; reassignment/ReassignmentState; ReassignmentRow.get(view).id() >= attempt.id(); false
            a fence is valid only in its term; state/command/ReassignmentCommands; command.term() != context.term(); false
            no fence after the end; state/command/ReassignmentCommands; if (state.hasEnded(command.id()) ||; if (
            no import after the end; state/command/ImportApplier; state.hasEnded(command.id()) ||; false ||
            no import of an earlier term; state/command/ImportApplier; command.term() != state.term(); false
            only the next import; state/command/ImportApplier; command.sequence() != state.nextSequence() ||; false ||
            a new attempt deletes state rows; state/command/ImportApplier; !deletion.state(fenced.partition().handle()); false
            the target trims its copy; state/command/ImportApplier; !deletion.extentsBelow(before, log.getLogStart()); false
            the target compares sums; state/command/ImportApplier; return isEqual ?; return true ?
            the target takes the source's time; shard/ShardReassignments; running.heard(request.getTimeMicros()); request.getTimeMicros()
            old metadata is refused; shard/ShardReassignments; metadataVersion < read(ReassignmentRow::get).minMetadataVersion(); false
            the writer waits for a fence; write/EntryAssembler; fencingEntry = sequencer.entry(); sequencer.entry()
            commands for partitions are fenced; state/reassignment/Fences; FencedRow.hasMoved(rows, id) &&; false &&
            commands for slots are fenced; state/reassignment/Fences; return state.fences(name); return false
            commands for topics are fenced; state/reassignment/Fences; state.isInCutover() && FencedRow; false && FencedRow
            reads of positions are fenced; read/PositionReads; mayMissPositions(rows, stored.contains(null)); false
            the producer sweep skips fences; state/expiry/ProducerExpiry; !fenced.contains(key.partition()); true
            the transaction sweep skips fences; state/row/OpenRows; !fenced.contains(in.getInt(0)); true
            every partition confirms its marker; state/command/ParticipantCommands; new MarkersWritten(isComplete); new MarkersWritten(true)
            the outcome decides the owner; reassign/Reassignments; decided.outcome() == Reassignment.Outcome.COMMITTED; true
            a shard ends before it confirms; reassign/Reassignments; boolean hasRows = true; boolean hasRows = false
            the end deletes all rows; reassign/Reassignments; hasRows = services.router(); hasRows = null == services.router()
            the end records the version of the decision; reassign/Reassignments; decided.decidedVersion(); decided.id()
            the fence precedes the last pass; reassign/ReassignmentTask; term.shard().reassignments().fence(fence, deadline); CompletableFuture.anyOf(term.shard().reassignments().fence(fence, deadline), CompletableFuture.completedFuture(true))
            the commit names the term of the fence; reassign/ReassignmentTask; commit.fenceTerm(); 0
            a command for a whole shard names its metadata; routing/ShardCommands; return coversShard(command); return false
            """)
    void aSeedFailsWithout(String rule, String type, String text, String replacement) throws Exception {
        String module = switch (type.substring(0, type.indexOf('/'))) {
            case "reassign" -> BALANCER;
            case "scale", "routing" -> METADATA;
            default -> SHARD;
        };
        assertASeedFails(rule, new Edit(module + type + ".java", text, replacement));
    }

    @Test
    void aSeedFailsIfACommitCanFollowACancellation() throws Exception {
        String file = METADATA + "scale/ReassignmentChanges.java";
        assertASeedFails(
                "no commit after a cancellation",
                new Edit(file, "open.outcome() == Reassignment.Outcome.CANCELLED", "false"),
                new Edit(file, "!open.isOpen()", "open.outcome() == Reassignment.Outcome.COMMITTED"));
    }

    private void assertASeedFails(String rule, Edit... edits) throws Exception {
        try (Mutant mutant = Mutant.compile(List.of(edits), directory)) {
            for (long seed = 0; seed < MAX_SEEDS; seed++) {
                String failure = mutant.failure(SimulatedCluster.class, seed);
                if (!failure.isEmpty()) {
                    System.out.println("scale: seed " + seed + " fails without the rule: " + rule);
                    assertThat(SimulatedCluster.failure(seed)).isEmpty();
                    return;
                }
            }
        }
        throw new AssertionError("all seeds pass without the rule");
    }
}
