package io.millrace.broker.fetch;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SearchPatternsTest {
    @Test
    void findsWhatContainsFindsInAllShortTexts() {
        for (int pattern = 2; pattern < 64; pattern++) {
            TextPattern sought = new TextPattern(word(pattern), false);
            for (int text = 1; text < 1_024; text++) {
                assertThat(sought.occursIn(word(text).getBytes(UTF_8)))
                        .isEqualTo(word(text).contains(word(pattern)));
            }
        }
    }

    private static String word(int bits) {
        return Integer.toBinaryString(bits).substring(1);
    }

    @ParameterizedTest
    @CsvSource({"a.*, abc, false", "a.*, A.*, true", "GRößE, größe, true", "[, {, false"})
    void textIsLiteralExceptForTheCase(String pattern, String text, boolean isFound) {
        assertThat(new TextPattern(pattern, true).occursIn(text.getBytes(UTF_8)))
                .isEqualTo(isFound);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a.b   | 1                | {"b":2,"x":{"a":3},"a":{"b":1.0}} | true
            a.1.c | é                | {"a":[{"c":0},{"c":"\\u00e9"}]}   | true
            /a.b  | null             | {"a.b":null}                      | true
            a/b   |                  | {"a/b":{}}                        | true
            a     | {                | {"a":{}}                          | false
            a     | 1                | {"a":"1.0"}                       | false
            a     | 9007199254740993 | {"a":9007199254740992}            | false
            a     | 1                | {"a":1e99999999999}               | false
            a.b   |                  | {"a":1,"b":2}                     | false
            5     |                  | [1,2                              | false
            a     |                  | a                                 | false
            """)
    void comparesOneField(String path, @Nullable String expected, String json, boolean isFound) {
        assertThat(new FieldPattern(path, expected).matches(json.getBytes(UTF_8)))
                .isEqualTo(isFound);
    }

    @Test
    void deepNestingIsNoMatch() {
        assertThat(new FieldPattern("1", null).matches("[".repeat(100_000).getBytes(UTF_8)))
                .isFalse();
    }
}
