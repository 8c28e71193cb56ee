package io.millrace.broker.start;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;

final class FirstLoginTest {
    @Test
    void theCommandCanBePastedIntoAShell() {
        assertThat(text("/var/lib/millrace")).contains("\n  millrace user create");
        assertThat(text("/srv/data")).contains("MILLRACE_DATA_DIRECTORY=/srv/data millrace user create");
        assertThat(text("/srv/ann's data")).contains("MILLRACE_DATA_DIRECTORY='/srv/ann'\\''s data' millrace");
    }

    private static String text(String dataDirectory) {
        return FirstLogin.text(Path.of(dataDirectory), null, "localhost", 7070);
    }
}
