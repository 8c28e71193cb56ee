package io.millrace.broker.start;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.config.ConfigException;
import io.millrace.broker.config.Settings;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Password files as editors and shells write them. */
class FirstAdministratorTest {
    private static final String PASSWORD = "correct h\u00f6rse battery";

    @TempDir
    Path directory;

    private String read(String text, Charset encoding) throws IOException {
        return read(Files.write(directory.resolve("password"), text.getBytes(encoding)));
    }

    private static String read(Path file) {
        return new FirstAdministrator("ann", new ConfiguredFile(Settings.ADMIN_PASSWORD_FILE, file)).password();
    }

    @Test
    void ignoresLineEndsAndAByteOrderMark() throws IOException {
        for (String end : List.of("", "\n", "\r\n", "\r", "\n\n")) {
            assertThat(read(PASSWORD + end, UTF_8)).isEqualTo(PASSWORD);
            assertThat(read("\uFEFF" + PASSWORD + end, UTF_8)).isEqualTo(PASSWORD);
            assertThat(read(PASSWORD + end, UTF_16)).isEqualTo(PASSWORD);
        }
    }

    @Test
    void namesTheFaultOfAFileButNotItsContent() {
        Map.of(
                        "",
                        "is empty",
                        "\uFEFF\r\n",
                        "is empty",
                        "ann\n" + PASSWORD,
                        "several lines",
                        "battery",
                        "12 to 1000",
                        "battery".repeat(9_000),
                        "12 to 1000")
                .forEach((text, cause) -> assertThatThrownBy(() -> read(text, UTF_8))
                        .isInstanceOf(ConfigException.class)
                        .hasMessageContainingAll("admin.password-file", cause)
                        .hasMessageNotContaining("battery"));
        for (Charset other : List.of(UTF_16LE, ISO_8859_1)) {
            assertThatThrownBy(() -> read(PASSWORD, other)).hasMessageContaining("Save it as UTF-8");
        }
        assertThatThrownBy(() -> read(directory.resolve("absent"))).hasMessageContaining("does not exist");
        assertThatThrownBy(() -> read(directory)).hasMessageContaining("Cannot read");
    }

    @Test
    void refusesAnInvalidName() {
        assertThatThrownBy(() -> FirstAdministrator.of(new BrokerConfig.Administrator("ann smith", directory)))
                .hasMessageContaining("admin.user: A user name");
    }
}
