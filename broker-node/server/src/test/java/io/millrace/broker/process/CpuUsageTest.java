package io.millrace.broker.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class CpuUsageTest {
    @TempDir
    Path root;

    private long processNanos;
    private long nanos;

    @Test
    void withoutUsableFilesTheTimeOfTheProcessCounts() throws IOException {
        write("proc/stat", "cpu0 a b c d e f g h");
        CpuUsage usage = start();
        nanos = 1_000;
        processNanos = 500;
        assertThat(usage.getAsDouble()).isEqualTo(0.25);

        processNanos = -1;
        assertThat(usage.getAsDouble()).isEqualTo(1);
    }

    @Test
    void otherProcessesCountOnTheAllowedCpusOnly() throws IOException {
        write("proc/self/status", "Cpus_allowed:\t00000000,00000002\nCpus_allowed_list:\t1");
        write("proc/stat", "cpu1 100 0 0 100 0 0 0 0 0 0");
        CpuUsage usage = start();
        write(
                "proc/stat",
                "cpu  150 0 20 215 10 0 0 5 9 0\ncpu0 0 0 0 100 0 0 0 0 0 0\ncpu1 150 0 20 115 10 0 0 5 9 0");

        assertThat(usage.getAsDouble()).isEqualTo(0.75);
    }

    @ParameterizedTest
    @CsvSource({"0::/, .", "0::/system.slice/a.service, system.slice/a.service", "'4:cpu,cpuacct:/docker/1', cpu"})
    void aThrottledControlGroupIsFullyUsed(String group, String directory) throws IOException {
        String file = "sys/fs/cgroup/" + directory + "/cpu.stat";
        write("proc/self/cgroup", group);
        write(file, "nr_periods 50\nnr_throttled 7");
        CpuUsage usage = start();
        write(file, "nr_periods 55\nnr_throttled 8");

        assertThat(usage.getAsDouble()).isEqualTo(1);
        assertThat(usage.getAsDouble()).isZero();
    }

    private CpuUsage start() {
        return new CpuUsage(root, 2, () -> processNanos, () -> nanos);
    }

    private void write(String name, String text) throws IOException {
        Path file = root.resolve(name).normalize();
        Files.createDirectories(file.getParent());
        Files.writeString(file, text);
    }
}
