package io.millrace.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.FakeTerminal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConnectionOptionsTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "127.0.0.1:7070 | 127.0.0.1:7070                | true",
                "127.0.0.1:7070 | localhost:7070                | true",
                "[::1]:7070     | [::1]:7070                    | true",
                "127.0.0.1:7070 | 127.0.0.1:17070               | false",
                "127.0.0.1:7070 | 192.0.2.1:7070                | false",
                "127.0.0.1:7070 | 192.0.2.1:7070,127.0.0.1:7070 | false",
                "192.0.2.1:7070 | 127.0.0.1:7070                | false",
            })
    void usesTheAdminTokenOnlyForTheBrokerOfTheDataDirectory(
            String broker, String bootstrap, boolean isUsed, @TempDir Path data) throws IOException {
        Files.writeString(data.resolve("admin.token"), "address=" + broker + "\ntoken=secret\n");
        Terminal terminal = new FakeTerminal()
                .with("", Map.of("MILLRACE_DATA_DIRECTORY", data.toString(), "MILLRACE_BOOTSTRAP", bootstrap), false);
        ConnectionOptions.Target target = new ConnectionOptions().target(terminal);
        assertThat(target.bootstrap()).isEqualTo(bootstrap);
        assertThat(target.local() != null).isEqualTo(isUsed);
    }
}
