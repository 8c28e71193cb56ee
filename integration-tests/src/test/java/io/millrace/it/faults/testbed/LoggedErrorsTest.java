package io.millrace.it.faults.testbed;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class LoggedErrorsTest {
    private static final String DISK_FULL = "12:00:01 ERROR The disk is full";

    private final LoggedErrors errors = new LoggedErrors();

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(
            strings = {
                DISK_FULL,
                "Exception in thread \"main\" java.lang.IllegalStateException",
                "Terminating due to java.lang.OutOfMemoryError: Java heap space",
                "Out of memory: the broker is exiting because its state may be inconsistent.",
                "# A fatal error has been detected by the Java Runtime Environment:"
            })
    void errorsAndCrashesAreReported(String line) throws IOException {
        Path log = log("broker.log", line);

        assertThatThrownBy(() -> errors.assertOnlyExpected(log)).hasMessageContaining(line);
    }

    @Test
    void anErrorThatIsExpectedInOneLogIsReportedInAnother() throws IOException {
        Path broker = log("broker.log", DISK_FULL);
        Path mirror = log("mirror.log", DISK_FULL);
        errors.expectIn(broker, "disk is full");

        errors.assertOnlyExpected(broker);
        assertThatThrownBy(() -> errors.assertOnlyExpected(mirror)).hasMessageContaining(DISK_FULL);
    }

    private Path log(String name, String line) throws IOException {
        return Files.write(directory.resolve(name), List.of("12:00:00 INFO Ready", line));
    }
}
