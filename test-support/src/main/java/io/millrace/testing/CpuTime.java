package io.millrace.testing;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;

/** Reads the CPU time of this JVM and of the processes that it has started. */
final class CpuTime {
    /** Linux reports times in units of 10 ms on every architecture. */
    private static final Duration TICK = Duration.ofMillis(10);

    /** The position of {@code utime} after the program's name. It is followed by stime, cutime and cstime. */
    private static final int FIRST_TIME_FIELD = 11;

    private CpuTime() {}

    /** Returns the user and system time so far. Processes that have ended count only on Linux. */
    static Duration withDescendants() {
        ProcessHandle self = ProcessHandle.current();
        return Stream.concat(Stream.of(self), self.descendants())
                .map(CpuTime::of)
                .reduce(Duration.ZERO, Duration::plus);
    }

    private static Duration of(ProcessHandle process) {
        try {
            return parse(Files.readString(Path.of("/proc/" + process.pid() + "/stat"), StandardCharsets.ISO_8859_1));
        } catch (IOException e) {
            return process.info().totalCpuDuration().orElse(Duration.ZERO);
        }
    }

    /** Returns the time of a process and of its reaped children from its line in {@code /proc/PID/stat}. */
    static Duration parse(String stat) {
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
        return TICK.multipliedBy(Stream.of(fields)
                .skip(FIRST_TIME_FIELD)
                .limit(4)
                .mapToLong(Long::parseLong)
                .sum());
    }
}
