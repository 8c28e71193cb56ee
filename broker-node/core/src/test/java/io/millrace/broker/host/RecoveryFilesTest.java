package io.millrace.broker.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RecoveryFilesTest {
    @Test
    void eachRecoveryIsReportedOnceAndItsFirstPlanStays(@TempDir Path root) {
        RecoveryFiles files = new RecoveryFiles(root);
        files.record("a", List.of("Plan a", "damage"), "first");
        files.record("a", List.of("Plan a"), "first");
        files.record("b", List.of("Plan b"), "second");

        List<String> reported = new ArrayList<>();
        for (int start = 0; start < 2; start++) {
            files.beforeStart();
            files.reportNotices(reported::add);
        }

        assertThat(reported).containsExactlyInAnyOrder("first", "second");
        assertThat(root.resolve("recovery-a.txt")).hasContent("Plan a\ndamage\n");
    }
}
