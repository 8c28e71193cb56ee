package io.millrace.broker.member;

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
final class MembershipRulesTest {
    private static final int MAX_SEEDS = 200;

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            the marker | ONE_CLUSTER | Seeds | hasInitMarker.getAsBoolean() | true
            the form delay | ONE_CLUSTER | Seeds | config.formDelay().toNanos() | 0
            a cluster is stored first | STORED | Joining | storage.join(formation); | ;
            callers lead to the cluster | COMPLETE | Seeds | decision = rejoining.decide(askAll(rejoining.addresses())); | ;
            moved brokers are found | COMPLETE | AddressSearch | book.found(member); | ;
            an ended stream is replaced | COMPLETE | MetadataFollower | open.isEnded() | false
            """)
    void aSeedFailsWithout(
            String rule, Invariant violated, String type, String text, String replacement, @TempDir Path directory)
            throws Exception {
        String file = "src/main/java/io/millrace/broker/member/" + type + ".java";
        try (Mutant mutant = Mutant.compile(List.of(new Mutant.Edit(file, text, replacement)), directory)) {
            long seed = 0;
            while (!mutant.failure(MembershipModel.class, seed).startsWith(violated.name())) {
                assertThat(++seed).as("seeds that pass without the rule").isLessThan(MAX_SEEDS);
            }
            System.out.println("Without the rule '" + rule + "', seed " + seed + " fails");
            assertThat(MembershipModel.failure(seed)).isEmpty();
        }
    }
}
