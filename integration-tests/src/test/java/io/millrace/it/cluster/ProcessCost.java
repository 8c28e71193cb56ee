package io.millrace.it.cluster;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** What a Java process takes of its machine. */
public final class ProcessCost {
    private static final int WINDOWS = 3;
    private static final String JCMD = System.getProperty("java.home") + "/bin/jcmd";

    private ProcessCost() {}

    /** Returns when the process has finished a full collection. */
    public static void collectGarbage(long pid) {
        Commands.run(JCMD, Long.toString(pid), "GC.run");
    }

    /** Bytes of all objects that are reachable; the process collects its garbage for that. */
    public static long liveHeapBytes(long pid) {
        Commands.Result histogram = Commands.attempt(JCMD, Long.toString(pid), "GC.class_histogram");
        List<String> lines = histogram.output().lines().toList();
        String[] total = lines.get(lines.size() - 1).trim().split("\\s+", 3);
        if (histogram.code() != 0 || !total[0].equals("Total")) {
            throw new IllegalStateException("no histogram of process " + pid + ": " + lines.get(lines.size() - 1));
        }
        return Long.parseLong(total[2]);
    }

    /** The part of one core that some processes take together, in the quietest of a few stretches of time. */
    public static double idleCores(List<Long> pids, Duration stretch) throws InterruptedException {
        double least = Double.MAX_VALUE;
        for (int i = 0; i < WINDOWS; i++) {
            long before = cpuNanos(pids);
            long begun = System.nanoTime();
            TimeUnit.NANOSECONDS.sleep(stretch.toNanos());
            least = Math.min(least, (double) (cpuNanos(pids) - before) / (System.nanoTime() - begun));
        }
        return least;
    }

    /** Returns the CPU time that some processes have used together. */
    public static long cpuNanos(List<Long> pids) {
        return pids.stream()
                .map(pid -> ProcessHandle.of(pid)
                        .orElseThrow()
                        .info()
                        .totalCpuDuration()
                        .orElse(Duration.ZERO))
                .mapToLong(Duration::toNanos)
                .sum();
    }

    /** Returns the live heap of several processes together. */
    public static long liveHeapBytes(List<Long> pids) {
        return pids.stream().mapToLong(pid -> liveHeapBytes(pid)).sum();
    }
}
