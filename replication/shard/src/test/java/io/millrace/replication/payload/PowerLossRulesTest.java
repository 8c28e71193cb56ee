package io.millrace.replication.payload;

import static org.assertj.core.api.Assertions.assertThat;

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

/** Shows that {@link PowerLossModel} fails without any one of the rules that make inline payloads durable. */
@Nightly
@Sampled
class PowerLossRulesTest {
    private static final int MAX_SEEDS = 5_000;
    private static final String RAFT = "../raft/src/main/java/io/millrace/replication/";

    static Stream<Arguments> rules() {
        return Stream.of(
                rule(
                        "a separate payload is fsynced before its acknowledgement",
                        RAFT + "payload/ShardPayloads.java",
                        "isFlushDue |= !isInline ||",
                        "isFlushDue |="),
                rule(
                        "an inline frame waits for earlier payloads",
                        RAFT + "payload/ShardPayloads.java",
                        "return enqueue(want, nanos.getAsLong());",
                        "shardLog.append(term, raftIndex, crc, List.of(payload)); return want.future;"),
                rule(
                        "the index is never durable before its frames",
                        "src/main/java/io/millrace/replication/shard/Shard.java",
                        "index.flushAfter(shardLog::flushUninterruptibly);",
                        ""),
                rule(
                        "recovery appends a missing inline frame again",
                        RAFT + "ratis/recovery/UnappliedFrames.java",
                        "frame == null && EntryEnvelope.isInline(entry)",
                        "false"),
                rule(
                        "recovery ignores a frame that precedes those of earlier entries",
                        RAFT + "ratis/recovery/UnappliedFrames.java",
                        "frame.end().compareTo(end) > 0",
                        "true"),
                rule(
                        "a blank sector in the last flush is no damage",
                        RAFT + "ratis/recovery/RaftLogFile.java",
                        "return isOneFlush &&",
                        "return false &&"),
                rule(
                        "a record is not taken for an entry",
                        RAFT + "ratis/recovery/Escaping.java",
                        "value == RaftLogFile.TERM_TAG || ",
                        ""));
    }

    private static Arguments rule(String name, String file, String text, String replacement) {
        return Arguments.of(name, new Mutant.Edit(file, text, replacement));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("rules")
    void theModelFailsWithout(String rule, Mutant.Edit edit, @TempDir Path directory) throws Exception {
        try (Mutant mutant = Mutant.compile(List.of(edit), directory)) {
            long seed = 0;
            while (mutant.failure(PowerLossModel.class, seed).isEmpty()) {
                assertThat(++seed)
                        .as("seeds that pass without the rule: %s", rule)
                        .isLessThan(MAX_SEEDS);
            }
            assertThat(PowerLossModel.failure(seed)).isEmpty();
        }
    }
}
