package io.millrace.kafka.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testing.Mutant;
import io.millrace.testing.Nightly;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Shows that the model detects faults: without any one of these rules, a seed fails in the expected way. */
@Nightly
class TransactionRulesTest {
    private static final int MAX_SEEDS = 3_000;

    /** The modules of the edited classes, by their top package. */
    private static final Map<String, String> MODULES =
            Map.of("replication", "../../replication/shard", "broker", "../core", "kafka", ".");

    /** @param firstSeed where the search begins. A seed that is known to fail saves time, until the code changes its run */
    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "fence | HANGING | 16 | replication/state/transaction/Participation | number > lastEnded | true",
                "number of the connection | ONCE | 22 | replication/state/command/CoordinatorCommands | command.number() != PrepareEnd.ANY_NUMBER | false",
                "previous epoch is cleared | ACKNOWLEDGED | 17 | replication/state/transaction/Transaction | current, ProducerEpoch.NONE, | current, previous,",
                "order of pending offsets | ORDER | 16 | replication/state/command/ParticipantCommands | kept.clear(); | ;",
                "version of a participant | HANGING | 16 | replication/state/transaction/MarkerPlan | isComplete = false; | ;",
                "compaction drops aborted batches | ISOLATION | 16 | replication/clean/Filtered | filter.dropsAborted() | false",
                "second member check | ZOMBIE | 16 | kafka/group/TransactionalCommit | group.isValid() ? memberError(group, thread) : KafkaError.NOT_COORDINATOR | KafkaError.NONE",
                "barrier of the member check | ZOMBIE | 17 | kafka/group/TransactionalCommit | checkAgain(group, thread) | CompletableFuture.completedFuture(memberError(group, thread))",
                "barrier of the offset fetch | FETCH | 17 | broker/group/ClassicGroups | shards, isStable, | shards, false,",
                "barrier of the group lookup | FETCH | 141 | broker/group/ClassicGroups | home, isStable | home, false",
                "a pending offset is unstable | ONCE | 19 | kafka/api/group/OffsetFetch | isStable && position != null | false",
                "markers for all participants | HANGING | 16 | broker/transaction/TransactionCompletion | !plan.isComplete() | false",
                "complete markers | HANGING | 19 | broker/transaction/TransactionCompletion | one.join().isComplete() | true",
                "epoch of an open transaction | ISOLATION | 16 | broker/transaction/TransactionCoordinator | known.epoch() != producer.epoch() | false",
                "recovery completes | HANGING | 16 | broker/transaction/TransactionRecovery | var _ = completion.complete(home, one); | ;",
                "recovery aborts | HANGING | 16 | broker/transaction/TransactionRecovery | one.isTimedOut(now) | false",
                "sweep aborts | HANGING | 16 | broker/transaction/TransactionSweep | abort(row); | ;",
                "sweep spares an active transaction | LIVE | 16 | broker/transaction/TransactionSweep | !answer.get().wasActive() | true",
                "sweep needs an answer | LIVE | 22 | broker/transaction/TransactionSweep | answer.fault() == null && !answer.get().wasActive() | !(answer.fault() == null && answer.get().wasActive())",
                "sweep keeps a recent fence | HANGING | 16 | broker/transaction/TransactionSweep | now - FENCE_MICROS | now",
                "native: lease check | ACKS | 4 | replication/state/queue/PendingAcks | !isLeased(open, ack) | false",
                "native: one pending ack | ACKS | 4 | replication/state/queue/PendingAcks | isPending(open, ack.offset()) | false",
                "native: a pending ack keeps the lease | ACKS | 4 | replication/state/queue/QueueCommands | PendingAcks.isPending(open, record.offset()) | false",
                "native: number of the markers | ACKS | 4 | replication/state/command/ParticipantCommands | known.transaction().number() == command.number() | true",
                "native: fence of acks | HANGING | 24 | replication/state/command/ParticipantCommands | before.accepts(command.transaction().number()) | true",
                "native: first processed offset | ONCE | 5 | replication/state/command/PositionCommands | known.offset() <= move.from() | true",
                "native: one pending commit | ONCE | 4 | replication/state/command/ParticipantCommands | others.add(one); | ;",
                "native: a commit needs all parts | ACKS | 9 | broker/transaction/ParticipantWrites | parts.toArray(CompletableFuture<?>[]::new) | parts.get(0)",
                "native: no batch is repeated after an unknown outcome | ONCE | 8 | broker/transaction/ShardCalls | fault.code().isRetryable() && fault.effect() == Effect.NOT_WRITTEN | fault.code().isRetryable()",
                "native: no batch overtakes another | ONCE | 19 | broker/transaction/ParticipantWrites | hasGap = true; | ;",
                "native: a write that was sent is not repeated | ONCE | 5 | broker/transaction/NativeTransactions | !isSent.get() | true",
                "native: an abort may find a commit | DENIED | 17 | broker/transaction/NativeTransactions | failure == null && ended.isCommitted() | false",
                "native: a failed abort leaves the outcome unknown | DENIED | 32 | broker/transaction/NativeTransactions | cause, failure == null, | cause, true,",
                "native: no commit is repeated after an unknown outcome | DENIED | 46 | broker/transaction/NativeCommits | default -> false | default -> fault.code().isRetryable()"
            })
    void aSeedFailsWithout(
            String rule,
            Invariant violated,
            long firstSeed,
            String type,
            String text,
            String replacement,
            @TempDir Path directory)
            throws Exception {
        String file =
                MODULES.get(type.substring(0, type.indexOf('/'))) + "/src/main/java/io/millrace/" + type + ".java";
        try (Mutant mutant = Mutant.compile(List.of(new Mutant.Edit(file, text, replacement)), directory)) {
            boolean isNative = rule.startsWith("native");
            long seed = firstSeed;
            while (!mutant.failure(isNative ? NativeModel.class : KafkaModel.class, seed)
                    .startsWith(violated + ":")) {
                assertThat(++seed - firstSeed)
                        .as("seeds that pass without the rule")
                        .isLessThan(MAX_SEEDS);
            }
            System.out.println("Without the rule '" + rule + "', seed " + seed + " fails");
            assertThat(isNative ? NativeModel.failure(seed) : KafkaModel.failure(seed))
                    .isEmpty();
        }
    }
}
