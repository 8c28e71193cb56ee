package io.millrace.broker.produce;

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
class SplitRulesTest {
    private static final int MAX_SEEDS = 2_000;

    /** The modules of the edited classes, by their top package. */
    private static final Map<String, String> MODULES = Map.of(
            "replication",
            "../../replication/shard",
            "replay",
            "../../proto",
            "broker/metadata",
            "../metadata",
            "broker/produce",
            ".");

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            value = {
                "a split partition refuses the old routing | ORDER | replication/state/sequence/Sequencer | isRoutedBeforeSplit(wanted, partition) | false",
                "readers wait for the parent | ORDER | replay/Splits | !isPassed.test(split) | false",
                "readers wait for all ancestors | ORDER | replay/Splits | split = of(split.parent()) | split = null",
                "a replay omits the child of an incomplete parent | ORDER | replay/ReplayPlan | isDeferred ? span.emptied() : span | span",
                "a restored topic repeats its split | ORDER | broker/metadata/topic/PartitionSteps | !topic.splits().isEmpty() | false",
                "a retry finds its stored records | ONCE | broker/produce/FirstRouting | partition == usual ? record : record.in(partition) | record"
            })
    void aSeedFailsWithout(
            String rule, String violated, String type, String text, String replacement, @TempDir Path directory)
            throws Exception {
        String module = MODULES.entrySet().stream()
                .filter(one -> type.startsWith(one.getKey() + "/"))
                .findAny()
                .orElseThrow()
                .getValue();
        String file = module + "/src/main/java/io/millrace/" + type + ".java";
        try (Mutant mutant = Mutant.compile(List.of(new Mutant.Edit(file, text, replacement)), directory)) {
            long seed = 0;
            while (!mutant.failure(SplitModel.class, seed).startsWith(violated + ":")) {
                assertThat(++seed)
                        .as("seeds that pass without the rule '%s'", rule)
                        .isLessThan(MAX_SEEDS);
            }
            assertThat(SplitModel.failure(seed)).isEmpty();
        }
    }
}
