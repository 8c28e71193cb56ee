package io.millrace.cli.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.millrace.client.admin.Access.Rule;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

final class RuleParametersTest {
    private static List<Rule> rules(String line, boolean isDenied) {
        RuleParameters parameters = new RuleParameters();
        new CommandLine(parameters).setCaseInsensitiveEnumValuesAllowed(true).parseArgs(line.split(" "));
        return parameters.rules(isDenied);
    }

    @ParameterizedTest
    @CsvSource({
        "billing read topic orders-*, allow billing read topic orders-*; allow billing describe_configs topic orders-*",
        "billing read group billing, allow billing read group billing",
        "user:system:ci read queue celery@a.pidbox, allow user:system:ci read queue celery@a.pidbox",
        "auth0|7 read queue all* --exact, allow 'auth0|7' read queue all* --exact",
        "role:ops manage cluster, allow role:ops manage cluster",
        "* describe topic * --from 10.0.0.7, allow * describe topic * --from 10.0.0.7"
    })
    void readsWhatItPrints(String line, String printed) {
        assertThat(rules(line, false).stream().map(RuleParameters::text)).containsExactly(printed.split("; "));
    }

    @ParameterizedTest
    @ValueSource(strings = {"billing read topic", "billing read cluster orders", "billing eat topic orders"})
    void refusesWhatIsNoRule(String line) {
        assertThatIllegalArgumentException().isThrownBy(() -> rules(line, true));
    }
}
