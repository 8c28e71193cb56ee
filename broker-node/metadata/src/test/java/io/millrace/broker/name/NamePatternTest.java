package io.millrace.broker.name;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.error.FaultException;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class NamePatternTest {
    @Test
    void matchesAsARegularExpressionDoes() {
        for (String expression :
                List.of("", "^(?!amq\\.).*", "^(a|b)+?$", "[*|]\\d{1,2}$", "(?i)^AB", "(?<!a)b", "^[^.]+\\.x")) {
            for (String name : List.of("", "amq.x", "ab", "b", "|12", "*123")) {
                assertThat(new NamePattern(expression, false).isFoundIn(name))
                        .as("%s in %s", expression, name)
                        .isEqualTo(Pattern.compile(expression).matcher(name).find());
            }
        }
    }

    @Test
    void invalidAndExpensiveExpressionsAreRefused() {
        for (String expression : List.of("(", "[a", "(.*a){30}x", ".*+" + "(|)".repeat(28) + "x")) {
            assertThatThrownBy(() -> new NamePattern(expression, false).isFoundIn("a".repeat(60)), "%s", expression)
                    .isInstanceOf(FaultException.class);
        }
    }
}
