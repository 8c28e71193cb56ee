package io.millrace.kafka.group.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.kafka.group.state.ConsumerGroupModel.Invariant;
import io.millrace.testing.Mutant;
import io.millrace.testing.Nightly;
import io.millrace.testing.Sampled;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Shows that the model detects faults: without any one of the rules, a seed fails in the expected way. */
@Nightly
@Sampled
class ConsumerGroupRulesTest {
    private static final int MAX_SEEDS = 10_000;

    static Stream<Arguments> rules() {
        return Stream.of(
                rule(
                        "only free partitions are assigned",
                        Invariant.ONE_READER,
                        "ConsumerGroup",
                        "!members.isHeld(one)",
                        "true"),
                rule(
                        "an omitted list releases nothing",
                        Invariant.ONE_READER,
                        "ConsumerHeartbeat",
                        "owned == null ||",
                        "owned != null &&"),
                rule(
                        "a cooperative join keeps its partitions",
                        Invariant.ONE_READER,
                        "ClassicMemberAdapter",
                        "subscribed::owns",
                        "one -> false"),
                rule(
                        "a conversion keeps pending revocations",
                        Invariant.ONE_READER,
                        "Migration",
                        "held::contains",
                        "any -> true"),
                rule("a response waits for its write", Invariant.STORED, "PendingResponses", "&& isStored()", ""),
                rule(
                        "a failed write fails its responses",
                        Invariant.STORED,
                        "PendingResponses",
                        "response.withError(KafkaError.NOT_COORDINATOR)",
                        "response"),
                rule("a release raises the epoch", Invariant.COMMIT_ORDER, "OwnedPartitions", "epoch + 1", "epoch"),
                rule(
                        "an old epoch commits only what it had",
                        Invariant.COMMIT_ORDER,
                        "OwnedPartitions",
                        "one.getValue() <= ofEpoch",
                        "true"),
                rule(
                        "a new member has an unused epoch",
                        Invariant.COMMIT_ORDER,
                        "ConsumerGroup",
                        "empty(groupEpoch + 1)",
                        "empty(targetEpoch)"),
                rule(
                        "commits carry the stored generation",
                        Invariant.NOT_FENCED,
                        "ConsumerGroup",
                        "responses.storedGeneration()",
                        "responses.generation()"),
                rule(
                        "the previous epoch is accepted",
                        Invariant.NOT_FENCED,
                        "OwnedPartitions",
                        "ofEpoch == previousEpoch",
                        "false"),
                rule(
                        "an assignment is repeated until it is acknowledged",
                        Invariant.PROGRESS,
                        "ConsumerGroup",
                        "!entry.isAcknowledged",
                        "false"),
                rule(
                        "a revocation has a deadline",
                        Invariant.PROGRESS,
                        "ConsumerRoster",
                        "member.client().rebalanceMillis()",
                        "Integer.MAX_VALUE"),
                rule(
                        "sessions expire",
                        Invariant.PROGRESS,
                        "ConsumerRoster",
                        "member.client().sessionMillis()",
                        "Integer.MAX_VALUE"),
                rule(
                        "changed topics change the target",
                        Invariant.PROGRESS,
                        "ConsumerGroup",
                        "target.epoch() == groupEpoch",
                        "false"),
                rule(
                        "a classic member rejoins for its next step",
                        Invariant.PROGRESS,
                        "ClassicMemberAdapter",
                        ".equals(holding)",
                        " != null"));
    }

    private static Arguments rule(String name, Invariant invariant, String type, String text, String replacement) {
        return Arguments.argumentSet(
                name,
                invariant,
                new Mutant.Edit("src/main/java/io/millrace/kafka/group/state/" + type + ".java", text, replacement));
    }

    @ParameterizedTest
    @MethodSource("rules")
    void aSeedFailsWithoutTheRule(Invariant invariant, Mutant.Edit edit, @TempDir Path directory) throws Exception {
        try (Mutant mutant = Mutant.compile(List.of(edit), directory)) {
            long seed = 0;
            while (!mutant.failure(ConsumerGroupModel.class, seed).startsWith(invariant + ":")) {
                seed++;
                assertThat(seed).as("the first seed that fails with %s", edit).isLessThan(MAX_SEEDS);
            }
            System.out.println("Without '" + edit.text() + "', seed " + seed + " violates " + invariant);
            assertThat(ConsumerGroupModel.failure(seed)).isEmpty();
        }
    }
}
