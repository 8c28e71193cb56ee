package io.millrace.broker.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** Holds {@code docs/reference/configuration.md} and the example configuration equal to the code; {@code -Dmillrace.rewrite=true} writes them anew. */
final class ConfigReferenceTest {
    private static final Path PAGE = Path.of("..", "..", "docs", "reference", "configuration.md");
    private static final Path EXAMPLE = Path.of("..", "..", "deploy", "conf", "millrace.yaml");

    @Test
    void pageSaysWhatTheCodeSays() throws IOException {
        holdEqual(PAGE, ConfigReference.markdown());
    }

    @Test
    void exampleSaysWhatTheCodeSays() throws IOException {
        holdEqual(EXAMPLE, ConfigReference.example());
    }

    private static void holdEqual(Path file, String rendered) throws IOException {
        if (Boolean.getBoolean("millrace.rewrite")) {
            Files.writeString(file, rendered);
        }
        assertThat(file).hasContent(rendered);
    }

    @Test
    void exampleMeansTheDefaultsWithAndWithoutItsComments() {
        String example = ConfigReference.example();
        BrokerConfig defaults = new ConfigLoader(8, 1L << 30)
                .set(Settings.DATA_DIRECTORY.key(), "/var/lib/millrace")
                .load();
        assertThat(new ConfigLoader(8, 1L << 30)
                        .yaml(example.getBytes(StandardCharsets.UTF_8), "example")
                        .load())
                .usingRecursiveComparison()
                .ignoringFields("shown")
                .isEqualTo(defaults);
        String uncommented = example.replaceAll("(?m)^#(?=[a-z])", "");
        assertThat(uncommented.lines().filter(line -> line.matches("[a-z].*")))
                .hasSize(Settings.all().size());
        assertThat(new ConfigLoader(8, 1L << 30)
                        .yaml(uncommented.getBytes(StandardCharsets.UTF_8), "example")
                        .load())
                .usingRecursiveComparison()
                .ignoringFields("shown")
                .isEqualTo(defaults);
    }

    /** Messages repeat a refused value, and it stands in the environment: a secret is in a file, which a setting names. */
    @Test
    void noSettingHoldsASecret() {
        assertThat(Settings.all())
                .extracting(Setting::key)
                .noneMatch(key -> key.matches(".*(password|secret|token|credential|private|passphrase).*")
                        && !key.endsWith("-file"));
    }

    @Test
    void pageNamesEverySettingOnce() {
        String page = ConfigReference.markdown();
        assertThat(Settings.all()).allSatisfy(setting -> {
            assertThat(page).containsOnlyOnce("| `" + setting.key() + "` |");
            assertThat(page).containsOnlyOnce("`" + setting.environmentVariable() + "`");
        });
    }
}
