package io.millrace.broker.admission;

import io.millrace.broker.config.ThisJvm;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.util.List;

/** Reads the old generation from the JVM's management beans. An unknown collector has no collections. Thread safe. */
final class JvmOldGeneration implements OldGeneration {
    private final double heapBytes = (double) ThisJvm.memory().heapBytes();

    /** Of the heap's pools, only the old generation supports thresholds. */
    private final List<MemoryPoolMXBean> pools = ManagementFactory.getMemoryPoolMXBeans().stream()
            .filter(pool -> pool.getType() == MemoryType.HEAP && pool.isUsageThresholdSupported())
            .toList();

    private final List<GarbageCollectorMXBean> full =
            collectors("G1 Old Generation|PS MarkSweep|MarkSweepCompact|(ZGC|ZGC Major|Shenandoah) Cycles");
    private final List<GarbageCollectorMXBean> partial =
            ThisJvm.flag("DisableExplicitGC").equals("true") ? List.of() : collectors("G1 Young Generation");

    private static List<GarbageCollectorMXBean> collectors(String namePattern) {
        return ManagementFactory.getGarbageCollectorMXBeans().stream()
                .filter(collector -> collector.getName().matches(namePattern))
                .toList();
    }

    @Override
    public double usage() {
        return pools.stream().mapToLong(pool -> pool.getUsage().getUsed()).sum() / heapBytes;
    }

    @Override
    public void collect() {
        System.gc();
    }

    @Override
    public boolean isIncremental() {
        return !partial.isEmpty();
    }

    @Override
    public long fullCollections() {
        return count(full);
    }

    @Override
    public long partialCollections() {
        return count(partial);
    }

    private static long count(List<GarbageCollectorMXBean> collectors) {
        return collectors.stream()
                .mapToLong(GarbageCollectorMXBean::getCollectionCount)
                .sum();
    }
}
