package io.millrace.broker.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SettingsFileTest {
    private static BrokerConfig load(String... lines) {
        return load(StandardCharsets.UTF_8, lines);
    }

    private static BrokerConfig load(Charset charset, String... lines) {
        byte[] yaml = ("data-directory: /data\n" + String.join("\n", lines) + "\n").getBytes(charset);
        return new ConfigLoader(8, 1L << 30).yaml(yaml, "millrace.yaml").load();
    }

    private static void assertRefused(String message, String... lines) {
        assertThatExceptionOfType(ConfigException.class)
                .isThrownBy(() -> load(lines))
                .withMessageContaining(message);
    }

    @Test
    void keepsEveryValueAsTheTextThatWasWritten() {
        assertThat(load("cluster:", "  rack: no").cluster().rack()).isEqualTo("no");
        assertThat(load("cluster:", "  rack: 1.10").cluster().rack()).isEqualTo("1.10");
        assertThat(load("cluster:", "  rack: 2024-01-01").cluster().rack()).isEqualTo("2024-01-01");
        assertThat(load("cluster:", "  rack: 'a: b'").cluster().rack()).isEqualTo("a: b");
        assertThat(load("cluster:", "  rack: Köln").cluster().rack()).isEqualTo("Köln");
        assertThat(load("listen:", "  port: 07170").listen().port()).isEqualTo(7170);
    }

    @Test
    void theBracketsOfAnIpv6AddressAreNoPartOfAHost() {
        assertThat(load("listen:", "  host: '[::1]'").listen().host()).isEqualTo("::1");
    }

    @Test
    void refusesWhatStandsTwice() {
        assertRefused(
                "storage appears twice in millrace.yaml, in lines 2 and 6",
                "storage:",
                "  disk-reserve: 20GiB",
                "listen:",
                "  port: 7170",
                "storage:",
                "  scrub-rate: 1MiB");
        assertRefused(
                "listen.port appears twice in millrace.yaml, in lines 3 and 4", "listen:", "  port: 1", "  port: 2");
        assertRefused(
                "listen.port appears twice in millrace.yaml, in lines 2 and 4",
                "listen.port: 1",
                "listen:",
                "  port: 2");
    }

    @Test
    void takesOneDocumentOnly() {
        assertRefused("more than one YAML document; the second starts in line 3", "---", "listen:", "  port: 7170");
        byte[] yaml = "---\ndata-directory: /data\n...\n".getBytes(StandardCharsets.UTF_8);
        assertThat(new ConfigLoader(8, 1L << 30).yaml(yaml, "x").load())
                .usingRecursiveComparison()
                .ignoringFields("shown")
                .isEqualTo(load());
    }

    @Test
    void takesEmptySectionsAndFilesForNoSettings() {
        assertThat(load("listen:", "#  port: 7170", "storage: {}", "http.port: 7071"))
                .usingRecursiveComparison()
                .ignoringFields("shown")
                .isEqualTo(load());
        assertThat(SettingsFile.read("# nothing\n", "x")).isEmpty();
        assertThat(SettingsFile.read("", "x")).isEmpty();
    }

    @Test
    void takesSeedsAsAListToo() {
        BrokerConfig config = load("cluster:", "  seeds:", "    - 127.0.0.1:7072", "    - 127.0.0.1:7172");
        assertThat(config)
                .usingRecursiveComparison()
                .ignoringFields("shown")
                .isEqualTo(load("cluster.seeds: 127.0.0.1:7072,127.0.0.1:7172"));
        assertThat(config.peers().seeds()).hasSize(2);
        assertRefused(
                "http.port: found a list where a single value was expected (millrace.yaml, line 2)",
                "http.port: [1, 2]");
    }

    @Test
    void readsUtf16WithAMark() {
        assertThat(load(StandardCharsets.UTF_16, "cluster:", "  rack: Köln"))
                .isEqualTo(load("cluster:", "  rack: Köln"));
    }

    @Test
    void namesTheLineThatIsNotUtf8() {
        assertThatExceptionOfType(ConfigException.class)
                .isThrownBy(() -> load(StandardCharsets.ISO_8859_1, "cluster:", "  rack: Köln"))
                .withMessage("millrace.yaml is not valid UTF-8 (line 3). Save it as UTF-8.");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "listen: port:7170     | listen: found a scalar where settings were expected (millrace.yaml, line 2); 'port:7170'"
                        + " needs a space after the colon",
                "listen: [1, 2]        | listen: found a list where settings were expected (millrace.yaml, line 2)",
                "listen: {prot: 1}     | Unknown setting 'listen.prot' (millrace.yaml, line 2). Did you mean"
                        + " 'listen.port'?",
                "lisen:                | Unknown setting 'lisen' (millrace.yaml, line 2)",
                "[a]: 1                | a list was found instead of a setting name (millrace.yaml, line 2)",
                "a: b: c               | millrace.yaml is not valid YAML: mapping values are not allowed here (line 2)",
                "listen: &a {b: *a}    | where settings were expected (millrace.yaml, line 2)",
                "listen.port: 70000    | listen.port: '70000' (millrace.yaml, line 2) is out of range",
                "storage.segment-bytes: 10M | '10M' is ambiguous",
                "storage.segment-bytes: 9 parsecs | unknown unit; valid units are B, KB, MB, GB, TB, KiB, MiB, GiB and"
                        + " TiB (millrace.yaml, line 2)"
            })
    void namesTheLineOfEveryFault(String line, String message) {
        assertRefused(message, line);
    }

    @Test
    void namesACharacterThatOnlyLooksLikeASpace() {
        assertRefused("no-break space (U+00A0) in line 2, column 13", "listen.port:\u00a07170", "http.port: 7171");
        assertRefused("no-break space (U+00A0) in line 3, column 1", "listen:", "\u00a0\u00a0port: 7170");
        assertRefused("zero width space (U+200B) in line 2, column 5", "http\u200b.port: 7171");
        assertThat(load("# a\u00a0note", "cluster.rack: hall\u00a02").cluster().rack())
                .isEqualTo("hall\u00a02");
    }
}
