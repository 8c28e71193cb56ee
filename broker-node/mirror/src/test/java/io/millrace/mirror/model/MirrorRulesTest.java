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
            no batch follows a change of mode | 0 | APPLY | write/EntryAssembler | modeEntry = sequencer.entry(); | ;
            version of the link | 0 | COPY | state/mode/WriteState | version == linkVersion | true
            expected end | 0 | COPY | state/sequence/Sequencer | mismatch != null | false
            epoch below the base | 0 | APPLY | state/sequence/Sequencer | epoch >= partition.epochBase() | false
            an extent has one epoch | 0 | READ | state/apply/AppendApplier | leaderEpoch == part.leaderEpoch() | true
            no producer state | 0 | PRODUCER | state/AppendPart | baseSequence >= 0 && !mirrored | baseSequence >= 0
            no open transaction | 0 | PRODUCER | state/command/WriteModeCommands | partition.hasOpenRecords() | false
            version of the mode | 0 | VERSION | state/command/WriteModeCommands | partition.write().version() <= command.version() | true
            fence of trims | 0 | TRIM | state/command/PartitionCommands | !write.acceptsLink(command.mirrorVersion()) | false
            fence of positions | 0 | POSITION | state/command/MirrorCommands | partition.write().isMirror() | true
            term of the controller | 0 | TERM | state/command/MirrorCommands | term >= row.term() | true
            local commits stay | 0 | COMMIT | state/command/MirrorCommands | known != null && known.isLocal() | false
            fence of imports | 0 | QUEUE | state/command/WorkQueueCommands | partition.write().isMirror() | true
            positions carry the term | 0 | TERM | control/LinkWorker | term.number() | 1
            rounds and promotions take turns | 0 | TURN | control/LinkWorker | !await(previous, patience) | false
            a hidden topic keeps its offsets | 0 | DELETE | control/GroupCopy | isAtSource.test(topic) | true
            the source is read-only | 0 | PRODUCERS | control/PromotionCheck | !source.details().getReadOnly() | false
            Kafka is quiet | 0 | PRODUCERS | control/Promotion | missingQuietNanos(worker, plan, topic) > 0 | false
            all records are copied | 0 | RECORDS | control/PromotionCheck | state.getLogEnd() < there.logEnd() | false
            records are checked again | 0 | PRODUCERS | control/Promotion | check(worker, after, ready) | ready
            members are checked again | 0 | MEMBERS | control/Promotion | Set.of(State.ACTIVE, State.COPYING) | Set.of(State.COPYING)
            offsets are compared | 0 | OFFSET | control/Promotion | Set.of(State.ACTIVE, State.COPYING) | Set.of(State.ACTIVE)
            a difference must be accepted | 0 | OFFSET | control/Promotion | !request.getAcceptDifferences() | false
            offsets are stable | 0 | UNSTABLE | control/GroupSurvey | source.offsets(some, true) | source.offsets(some, false)
            queues are copied again | 0 | MARK | control/Promotion | problems.putAll(worker.copyQueues(worker.plan())); | ;
            a diverged topic does not fail back | 0 | DIVERGED | site/Failback | end > shared | false
            """)
    void aSeedFailsWithout(
            String rule,
            long firstSeed,
            String violation,
            String type,
            String text,
            String replacement,
            @TempDir Path directory)
            throws Exception {
        String file = (type.matches("(control|site)/.*") ? MIRROR : SHARD) + type + ".java";
        try (Mutant mutant = Mutant.compile(List.of(new Mutant.Edit(file, text, replacement)), directory)) {
            long seed = firstSeed;
            while (!mutant.failure(MirrorModel.class, seed).startsWith(violation)) {
                assertThat(++seed).as("seeds that pass without the rule").isLessThan(firstSeed + MAX_SEEDS);
            }
            System.out.println("Without the rule '" + rule + "', seed " + seed + " fails");
            assertThat(MirrorModel.failure(seed)).isEmpty();
        }
    }
}
