package io.millrace.it.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Map;

/**
 * The machine beneath one broker, whose disk and wall clock fail on command while the broker runs. A small C library ({@code faults.c}) does it, which is loaded into the process before all others and reads
 * its switches from a file that both have mapped. They outlive the process: one that is started again finds the same machine. Used by one thread.
 */
public final class FaultyMachine {
    private static final int CLOCK_OFFSET_MILLIS = 0;
    private static final int WRITE_ERROR = 8;
    private static final int HANGS = 16;
    private static final int FREE_BYTES = 24;
    private static final int FSYNC_DELAY_MICROS = 32;
    private static final int HUNG_CALLS = 40;
    private static final int SWITCHES_BYTES = 48;

    private static final int EIO = 5;

    private final Map<String, String> environment;
    private final ByteBuffer switches;

    /** @param home of the broker, where the switches lie; its data is below it */
    FaultyMachine(Path library, Path home) {
        Path file = home.resolve("faults");
        this.environment = Map.of(
                "LD_PRELOAD",
                library.toString(),
                "FAULTS_SWITCHES",
                file.toString(),
                "FAULTS_DIRECTORY",
                home.resolve("data").toString());
        switches = mapSwitches(file, SWITCHES_BYTES);
        repairDisk();
    }

    static ByteBuffer mapSwitches(Path file, int bytes) {
        try {
            Files.createDirectories(file.resolveSibling(""));
            try (FileChannel channel = FileChannel.open(
                    file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
                return channel.map(FileChannel.MapMode.READ_WRITE, 0, bytes).order(ByteOrder.nativeOrder());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the library, and compiles it on first use. */
    static Path library() {
        return CPrograms.compiled("faults", "faults.so", "-shared", "-fPIC", "-ldl");
    }

    /** What the process of the broker is to find in its environment. */
    Map<String, String> environment() {
        return environment;
    }

    /** The wall clock is so far off from now on. */
    public void setClock(Duration offset) {
        switches.putLong(CLOCK_OFFSET_MILLIS, offset.toMillis());
    }

    /** Every fsync of the broker's data takes this much longer from now on. */
    public void delayFsyncs(Duration delay) {
        switches.putLong(FSYNC_DELAY_MICROS, delay.toNanos() / 1000);
    }

    /** Every write and force of the broker's data fails (EIO). */
    public void breakDisk() {
        switches.putLong(WRITE_ERROR, EIO);
    }

    /** Writes and forces do not return. */
    public void hangDisk() {
        switches.putLong(HUNG_CALLS, 0);
        switches.putLong(HANGS, 1);
    }

    /** Returns how many system calls the last {@link #hangDisk} has blocked. */
    public long hungCalls() {
        return switches.getLong(HUNG_CALLS);
    }

    /** There is so much room left on the disk, and no more. */
    public void fillDisk(long freeBytes) {
        switches.putLong(FREE_BYTES, freeBytes);
    }

    /** The disk is as it was; what hangs goes on. The clock and the fsync delay stay. */
    public void repairDisk() {
        switches.putLong(WRITE_ERROR, 0);
        switches.putLong(FREE_BYTES, -1);
        switches.putLong(HANGS, 0);
    }
}
