package io.millrace.broker.config;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;

/** Reads the resources and options of the running JVM, including the limits of its container. Thread safe. */
public final class ThisJvm {
    private ThisJvm() {}

    /** The launcher passes the memory limit that it has found, because some JDKs miss it. */
    public static Machine machine() {
        return machine(Long.getLong("millrace.memory-limit-mib", Integer.MAX_VALUE) << 20);
    }

    static Machine machine(long memoryLimitBytes) {
        Runtime runtime = Runtime.getRuntime();
        Machine assumed = Machine.of(runtime.availableProcessors(), runtime.maxMemory());
        long memoryBytes = ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
                ? system.getTotalMemorySize()
                : 0;
        String direct = flag("MaxDirectMemorySize");
        long directBytes = direct.isEmpty() ? 0 : Long.parseLong(direct);
        return new Machine(
                assumed.cores(),
                Math.min(memoryBytes > 0 ? memoryBytes : assumed.memoryBytes(), memoryLimitBytes),
                assumed.heapBytes(),
                directBytes > 0 ? directBytes : assumed.directLimitBytes());
    }

    /** Returns the budget of the whole process, for limits that do not depend on a broker's settings. */
    public static MemoryBudget memory() {
        return MemoryBudget.ofHeap(Runtime.getRuntime().maxMemory());
    }

    /** Returns the CPU time of this process, or -1 if it is unknown. */
    public static long cpuNanos() {
        return ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
                ? system.getProcessCpuTime()
                : -1;
    }

    /** Returns the value of a HotSpot flag, or an empty string if this JVM does not have the flag. */
    public static String flag(String name) {
        try {
            HotSpotDiagnosticMXBean jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
            return jvm == null ? "" : jvm.getVMOption(name).getValue();
        } catch (IllegalArgumentException e) {
            return "";
        }
    }
}
