package io.millrace.broker.manage;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.name.NamePattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class PcreSyntaxTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            ^q[[:digit:]]+$          | ^q[0-9]+$
            [^[:upper:]_[:space:]]   | [^A-Z_\\s]
            (?<a>x)(?P<b>y)(?'c'z)   | (x)(y)(z)
            [:digit:](?<=a)\\(?<a>   | [:digit:](?<=a)\\(?<a>
            [(?<a>][\\[:digit:]]     | [(?<a>][\\[:digit:]]
            """)
    void translatesOnlyWhatIsNotSupported(String given, String stored) {
        assertThat(PcreSyntax.translate(given)).isEqualTo(stored);
        assertThat(new NamePattern(stored, false).isFoundIn("")).isFalse();
    }
}
