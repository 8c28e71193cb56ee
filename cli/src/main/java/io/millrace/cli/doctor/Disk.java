package io.millrace.cli.doctor;

import io.millrace.cli.output.Figures;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Checks the disk of a broker's data: its free space and its fsync latency. Each acknowledgement waits for an fsync.
 */
public final class Disk {
    private static final String SUBJECT = "disk";
    private static final int BLOCK = 4096;
    private static final int MAX_FORCES = 200;
    private static final long MAX_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** The default of storage.disk-reserve. */
    private static final long RESERVE = 1L << 30;

    private static final List<String> IN_MEMORY = List.of("tmpfs", "ramfs");
    private static final List<String> OVER_THE_NETWORK = List.of("nfs", "nfs4", "cifs", "smb3", "fuse.sshfs");

    private Disk() {}

    /**
     * Checks the disk. It temporarily writes a file of less than a megabyte.
     *
     * @param directory of the data; need not exist yet
     */
    public static List<Finding> look(Path directory, LongSupplier nanos) {
        Path folder = existing(directory.toAbsolutePath().normalize());
        try {
            FileStore store = Files.getFileStore(folder);
            List<Finding> findings = new ArrayList<>();
            findings.add(judgeRoom(store.getUsableSpace(), store.getTotalSpace(), store.type(), directory));
            findings.add(judgeForces(forceMicros(folder, nanos)));
            if (isOpenToOthers(directory) && isOpenToOthers(directory.resolve("shards"))) {
                findings.add(Finding.warning(
                        SUBJECT,
                        "all users on this machine can read the records in " + directory.resolve("shards"),
                        "Run chmod 700 on the directory, or start the broker, which restricts the permissions"
                                + " automatically."));
            }
            return List.copyOf(findings);
        } catch (IOException e) {
            return List.of(Finding.bad(
                    SUBJECT,
                    "cannot write to " + folder + ": " + e,
                    "Give the broker's user write access, or specify another directory with --data."));
        }
    }

    private static boolean isOpenToOthers(Path folder) throws IOException {
        return folder.getFileSystem().supportedFileAttributeViews().contains("posix")
                && Files.isDirectory(folder)
                && Files.getPosixFilePermissions(folder).contains(PosixFilePermission.OTHERS_EXECUTE);
    }

    /** Returns the directory, or its nearest existing parent. */
    private static Path existing(Path folder) {
        Path parent = folder.getParent();
        return parent == null || Files.exists(folder) ? folder : existing(parent);
    }

    static Finding judgeRoom(long usable, long total, String type, Path directory) {
        String found = Figures.bytes(usable) + " free of " + Figures.bytes(total) + " (" + type + ") for " + directory;
        if (IN_MEMORY.contains(type)) {
            return Finding.bad(
                    SUBJECT,
                    found,
                    "This file system is in memory, so its data is lost on reboot. Use a directory on a disk.");
        }
        if (OVER_THE_NETWORK.contains(type)) {
            return Finding.warning(
                    SUBJECT, found, "Network file systems have weaker locking and fsync guarantees. Use a local disk.");
        }
        if (usable < RESERVE) {
            return Finding.bad(
                    SUBJECT,
                    found,
                    "A broker rejects writes when free space is below storage.disk-reserve (1 GiB). Free"
                            + " disk space or trim topics.");
        }
        return usable < Math.max(10 * RESERVE, total / 10)
                ? Finding.warning(SUBJECT, found, "Free space is low. Configure retention or use a larger disk.")
                : Finding.ok(SUBJECT, found);
    }

    /** @param micros the latency of each fsync, sorted, at least one */
    static Finding judgeForces(long[] micros) {
        long median = micros[micros.length / 2];
        long late = micros[micros.length * 99 / 100];
        String found = "fsync latency: median " + millis(median) + ", p99 " + millis(late);
        if (median < 20) {
            return Finding.warning(
                    SUBJECT,
                    found,
                    "This is too fast for a real disk. The fsync calls probably do not reach it, so a power"
                            + " failure can lose acknowledged records. This is acceptable only for testing.");
        }
        String advice = "Every acknowledgement waits for an fsync. A disk with power-loss protection, such as"
                + " most server NVMe drives, needs well under a millisecond.";
        return median > 20_000 || late > 200_000
                ? Finding.bad(SUBJECT, found, advice)
                : median > 5_000 || late > 50_000
                        ? Finding.warning(SUBJECT, found, advice)
                        : Finding.ok(SUBJECT, found);
    }

    private static String millis(long micros) {
        return String.format(Locale.ROOT, micros < 10_000 ? "%.2f ms" : "%.0f ms", micros / 1000.0);
    }

    private static long[] forceMicros(Path folder, LongSupplier nanos) throws IOException {
        Path file = Files.createTempFile(folder, ".millrace-doctor", "");
        List<Long> micros = new ArrayList<>();
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            long begin = nanos.getAsLong();
            long end = begin;
            while (micros.size() < MAX_FORCES && end - begin < MAX_NANOS) {
                long before = nanos.getAsLong();
                channel.write(ByteBuffer.allocate(BLOCK), (long) micros.size() * BLOCK);
                channel.force(false);
                end = nanos.getAsLong();
                micros.add(TimeUnit.NANOSECONDS.toMicros(end - before));
            }
        } finally {
            Files.delete(file);
        }
        long[] sorted = micros.stream().mapToLong(Long::longValue).toArray();
        Arrays.sort(sorted);
        return sorted;
    }
}
