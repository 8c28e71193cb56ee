package io.millrace.mirror.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testing.Mutant;
import io.millrace.testing.Nightly;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Shows that the model detects faults: without any one of these rules, a seed fails in the expected way. */
@Nightly
class MirrorRulesTest {
    private static final int MAX_SEEDS = 500;
    private static final String MIRROR = "src/main/java/io/millrace/mirror/";
    private static final String SHARD = "../../replication/shard/src/main/java/io/millrace/replication/";

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            no batch follows a change of mode | APPLY | write/EntryAssembler | modeEntry = sequencer.entry(); | ;
            version of the link | COPY | state/mode/WriteState | version == linkVersion | true
            expected end | COPY | state/sequence/Sequencer | mismatch != null | false
            epoch below the base | APPLY | state/sequence/Sequencer | epoch >= partition.epochBase() | false
            an extent has one epoch | READ | state/apply/AppendApplier | leaderEpoch == part.leaderEpoch() | true
            no producer state | PRODUCER | state/AppendPart | baseSequence >= 0 && !mirrored | baseSequence >= 0
            no open transaction | PRODUCER | state/command/WriteModeCommands | partition.hasOpenRecords() | false
            version of the mode | VERSION | state/command/WriteModeCommands | partition.write().version() <= command.version() | true
            fence of trims | TRIM | state/command/PartitionCommands | !write.acceptsLink(command.mirrorVersion()) | false
            fence of positions | POSITION | state/command/MirrorCommands | partition.write().isMirror() | true
            term of the controller | TERM | state/command/MirrorCommands | term >= row.term() | true
            local commits stay | COMMIT | state/command/MirrorCommands | known != null && known.isLocal() | false
            fence of imports | QUEUE | state/command/WorkQueueCommands | partition.write().isMirror() | true
            positions carry the term | TERM | control/LinkWorker | term.number() | 1
            rounds and promotions take turns | TURN | control/LinkWorker | !await(previous, patience) | false
            a hidden topic keeps its offsets | DELETE | control/GroupCopy | isAtSource.test(topic) | true
            the source is read-only | PRODUCERS | control/PromotionCheck | !source.details().getReadOnly() | false
            Kafka is quiet | PRODUCERS | control/Promotion | missingQuietNanos(worker, plan, topic) > 0 | false
            all records are copied | RECORDS | control/PromotionCheck | state.getLogEnd() < there.logEnd() | false
            records are checked again | PRODUCERS | control/Promotion | check(worker, after, ready) | ready
            members are checked again | MEMBERS | control/Promotion | Set.of(State.ACTIVE, State.COPYING) | Set.of(State.COPYING)
            offsets are compared | OFFSET | control/Promotion | Set.of(State.ACTIVE, State.COPYING) | Set.of(State.ACTIVE)
            a difference must be accepted | OFFSET | control/Promotion | !request.getAcceptDifferences() | false
            offsets are stable | UNSTABLE | control/GroupSurvey | source.offsets(some, true) | source.offsets(some, false)
            queues are copied again | MARK | control/Promotion | problems.putAll(worker.copyQueues(worker.plan())); | ;
            a diverged topic does not fail back | DIVERGED | site/Failback | end > shared | false
            """)
    void aSeedFailsWithout(
            String rule, String violation, String type, String text, String replacement, @TempDir Path directory)
            throws Exception {
        String file = (type.matches("(control|site)/.*") ? MIRROR : SHARD) + type + ".java";
        try (Mutant mutant = Mutant.compile(List.of(new Mutant.Edit(file, text, replacement)), directory)) {
            long seed = 0;
            while (!mutant.failure(MirrorModel.class, seed).startsWith(violation)) {
                assertThat(++seed).as("seeds that pass without the rule").isLessThan(MAX_SEEDS);
            }
            System.out.println("Without the rule '" + rule + "', seed " + seed + " fails");
            assertThat(MirrorModel.failure(seed)).isEmpty();
        }
    }
}
