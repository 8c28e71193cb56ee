package io.millrace.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The programs that docs/develop/clients.md shows are, as a whole, those that {@link ClientsIT} runs. */
final class ClientsPageTest {
    @ParameterizedTest
    @CsvSource({"js, node/orders.js", "js, node/worker.js", "python, python/orders.py", "python, python/worker.py"})
    void showsTheProgramsThatRun(String language, String program) throws IOException {
        assertThat(Files.readString(Path.of("../docs/develop/clients.md")))
                .contains("```" + language + "\n" + Files.readString(Path.of("clients", program)) + "```");
    }
}
