package io.millrace.broker.config;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.util.List;
import java.util.function.DoubleSupplier;

/** Reads the resources and options of the running JVM, which knows the limits of its container. Thread safe. */
public final class ThisJvm {
    private ThisJvm() {}

    public static Machine machine() {
        Runtime runtime = Runtime.getRuntime();
        Machine assumed = Machine.of(runtime.availableProcessors(), runtime.maxMemory());
        long memoryBytes = ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
                ? system.getTotalMemorySize()
                : 0;
        String direct = flag("MaxDirectMemorySize");
        long directBytes = direct.isEmpty() ? 0 : Long.parseLong(direct);
        return new Machine(
                assumed.cores(),
                memoryBytes > 0 ? memoryBytes : assumed.memoryBytes(),
                assumed.heapBytes(),
                directBytes > 0 ? directBytes : assumed.directLimitBytes());
    }

    /** Returns the budget of the whole process, for limits that do not depend on a broker's settings. */
    public static MemoryBudget memory() {
        return MemoryBudget.ofHeap(Runtime.getRuntime().maxMemory());
    }

    /** Returns a gauge of the fraction of the heap that the old generation occupies. Only that pool supports thresholds. */
    public static DoubleSupplier oldGenerationUsage() {
        List<MemoryPoolMXBean> old = ManagementFactory.getMemoryPoolMXBeans().stream()
                .filter(pool -> pool.getType() == MemoryType.HEAP && pool.isUsageThresholdSupported())
                .toList();
        double heapBytes = (double) memory().heapBytes();
        return () -> old.stream().mapToLong(pool -> pool.getUsage().getUsed()).sum() / heapBytes;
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
