package io.millrace.broker.process;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Measures how much of the CPU time that is available to this process was used since the previous call, from 0 to 1.
 * One thread at a time may call it. The result is the highest of three values, of which only the first exists outside Linux:
 *
 * <ul>
 * <li>The CPU time of this process, relative to its cores.
 * <li>The usage, by all processes, of the CPUs on which it may run.
 * <li>1 if its control group was throttled, which covers fractional limits.
 * </ul>
 *
 * <p>The JVM's own measurement has one interval for all callers, so using it would distort the CPU metrics.
 */
public final class CpuUsage implements DoubleSupplier {
    // These are columns of /proc/stat. Later ones repeat time that the earlier ones contain.
    private static final int IDLE = 4;
    private static final int IO_WAIT = 5;
    private static final int STEAL = 8;

    private final Path root;
    private final int cores;
    private final LongSupplier processNanos;
    private final LongSupplier nanos;
    private final List<Path> groupFiles;
    private Counters last;

    private record Counters(long nanos, long processNanos, long busyTicks, long allTicks, long throttled) {}

    /**
     * @param root of the file system
     * @param processNanos the CPU time of this process, or a negative number if it is unknown. The usage is then 1
     */
    public CpuUsage(Path root, int cores, LongSupplier processNanos, LongSupplier nanos) {
        this.root = root;
        this.cores = cores;
        this.processNanos = processNanos;
        this.nanos = nanos;
        this.groupFiles = groupFiles(root);
        this.last = read();
    }

    @Override
    public double getAsDouble() {
        Counters before = last;
        last = read();
        if (last.processNanos() < 0 || last.throttled() > before.throttled()) {
            return 1;
        }
        return Math.max(
                share(last.processNanos() - before.processNanos(), cores * (last.nanos() - before.nanos())),
                share(last.busyTicks() - before.busyTicks(), last.allTicks() - before.allTicks()));
    }

    private static double share(long part, long whole) {
        return whole <= 0 ? 0 : Math.min(1, (double) part / whole);
    }

    private Counters read() {
        long busy = 0;
        long all = 0;
        long throttled = 0;
        try {
            BigInteger allowed = new BigInteger(
                    value(root.resolve("proc/self/status"), "Cpus_allowed:")
                            .orElse("-1")
                            .replace(",", ""),
                    16);
            for (String line : lines(root.resolve("proc/stat"), "cpu")) {
                String[] columns = line.split(" ");
                if (columns.length > STEAL && !columns[0].isEmpty() && allowed.testBit(Integer.parseInt(columns[0]))) {
                    for (int column = 1; column <= STEAL; column++) {
                        long ticks = Long.parseLong(columns[column]);
                        all += ticks;
                        busy += column == IDLE || column == IO_WAIT ? 0 : ticks;
                    }
                }
            }
            for (Path file : groupFiles) {
                throttled += Long.parseLong(value(file, "nr_throttled ").orElse("0"));
            }
        } catch (NumberFormatException e) {
            all = 0; // The files have an unknown format, so only the time of the process counts.
        }
        return new Counters(nanos.getAsLong(), processNanos.getAsLong(), busy, all, throttled);
    }

    /** A container sees its control group as the root. A service finds its own by the path in /proc/self/cgroup. */
    private static List<Path> groupFiles(Path root) {
        Stream<String> own = lines(root.resolve("proc/self/cgroup"), "").stream()
                .filter(line -> line.matches("\\d+:(|cpu|cpu,cpuacct|cpuacct,cpu):/\\p{Print}*"))
                .map(line -> line.substring(line.indexOf('/')));
        return Stream.concat(Stream.of("/"), own)
                .flatMap(group -> Stream.of("sys/fs/cgroup" + group, "sys/fs/cgroup/cpu" + group))
                .map(directory -> root.resolve(directory).resolve("cpu.stat"))
                .distinct()
                .filter(Files::isReadable)
                .toList();
    }

    private static Optional<String> value(Path file, String key) {
        return lines(file, key).stream().findFirst().map(String::strip);
    }

    /** Returns the rest of each line with this prefix, or no lines if the file cannot be read. */
    private static List<String> lines(Path file, String prefix) {
        try {
            return Files.readAllLines(file, StandardCharsets.ISO_8859_1).stream()
                    .filter(line -> line.startsWith(prefix))
                    .map(line -> line.substring(prefix.length()))
                    .toList();
        } catch (IOException e) {
            return List.of();
        }
    }
}
