package io.millrace.kafka.group;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class TopicPatternTest {
    @ParameterizedTest
    @ValueSource(strings = {"(?i)\\x{1c80}", "(?i)[a-\\x{ffff}]", "a(?si:\u1c80)"})
    void caseFoldingBeyondAsciiIsRefused(String expression) {
        assertThat(TopicPattern.error(expression)).contains("ignores case");
    }

    @Test
    void caseFoldingAndUnicodeAreAcceptedSeparately() {
        assertThat(TopicPattern.error("(?i)orders-[^.]\\W\\p{Cyrillic}")).isNull();
        assertThat(TopicPattern.error("[a-\\x{ffff}]+")).isNull();
    }

    @ParameterizedTest
    @CsvSource({"(, )", "(, )*", "(|, )", "(), ''", "a?, ''", "(a*)*, ''"})
    void anAcceptedPatternFitsTheStack(String prefix, String suffix) {
        int count = 2_040;
        while (TopicPattern.error(prefix.repeat(count) + "b" + suffix.repeat(count)) != null) {
            count -= 120;
        }
        assertThat(count).isGreaterThan(300);
        assertThat(TopicPattern.compile(prefix.repeat(count) + "b" + suffix.repeat(count)))
                .accepts("b")
                .rejects("c");
    }

    @Test
    void aTransactionalIdMayHaveAnyLetter() {
        assertThat(TopicPattern.compile("(?i).*b.*")).accepts("\u1c80B").rejects("\u1c80");
    }
}
