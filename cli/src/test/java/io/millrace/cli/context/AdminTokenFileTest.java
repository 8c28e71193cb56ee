package io.millrace.cli.context;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class AdminTokenFileTest {
    @Test
    void appliesOnlyToTheAddressOfItsBroker(@TempDir Path directory) throws IOException {
        Files.writeString(directory.resolve("admin.token"), "address=127.0.0.1:7070\ntoken=secret\n");
        Map<String, String> environment = Map.of("MILLRACE_DATA_DIRECTORY", directory.toString());

        assertThat(List.of("127.0.0.1:7070", " localhost:7070 "))
                .allMatch(address -> AdminTokenFile.ofBrokerAt(address, environment) != null);
        assertThat(List.of("127.0.0.1:7170", "192.0.2.1:7070", "127.0.0.1:7070,192.0.2.1:7070", "localhost", ""))
                .allMatch(address -> AdminTokenFile.ofBrokerAt(address, environment) == null);
    }
}
