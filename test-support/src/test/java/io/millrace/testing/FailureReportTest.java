package io.millrace.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FailureReportTest {
    @TempDir
    Path directory;

    @Test
    void showsTheExceptionAndTheOutput() throws IOException {
        System.out.println("sent record 7");
        System.err.println("no acknowledgment");

        assertThat(report()).containsSubsequence("lost a record", "sent record 7", "no acknowledgment");
    }

    @Test
    void omitsTheStackFramesOfTheTestRunner() throws IOException {
        assertThat(report())
                .contains("FailureReportTest.report(")
                .doesNotContain("at org.junit.", "at org.apache.maven.");
    }

    @Test
    void showsTheWarningsAndTheEndOfALogAndKeepsAllOfIt() throws IOException {
        String log = "INFO started\n" + "WARN slow\n".repeat(500) + "ERROR disk failed\n" + "INFO busy\n".repeat(500)
                + "INFO stopped";
        Path broker = Files.createDirectory(directory.resolve("broker-1"));
        Files.writeString(broker.resolve("broker.log"), log);
        Files.writeString(broker.resolve("000004.log"), "binary data");

        assertThat(report())
                .containsSubsequence("broker.log", "ERROR disk failed", "INFO stopped")
                .doesNotContain("INFO started", "binary data", "WARN slow\n".repeat(50), "INFO busy\n".repeat(50));
        assertThat(directory.resolve("copies/" + directory.getFileName() + "/broker-1/broker.log"))
                .hasContent(log);
    }

    private String report() throws IOException {
        assertThat(TempDirectories.inUse()).containsExactly(directory);
        return FailureReport.describe(new AssertionError("lost a record"), directory.resolve("copies"));
    }
}
