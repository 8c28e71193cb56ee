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
                        "all users of this machine can read the records in " + directory.resolve("shards"),
                        "Start the broker once, which closes the folder to them, or run chmod 700 on it."));
            }
            return List.copyOf(findings);
        } catch (IOException e) {
            return List.of(Finding.bad(
                    SUBJECT,
                    folder + " cannot be written: " + e,
                    "The user that runs the broker needs write access; --data names another folder."));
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
                    "This is memory: what is stored there ends with the machine. Take a folder on a disk.");
        }
        if (OVER_THE_NETWORK.contains(type)) {
            return Finding.warning(
                    SUBJECT,
                    found,
                    "Locks and forces of network file systems promise less than a disk's. Take a local one.");
        }
        if (usable < RESERVE) {
            return Finding.bad(
                    SUBJECT,
                    found,
                    "A broker refuses appends with less than storage.disk-reserve (1 GiB) free: make room, or trim"
                            + " topics.");
        }
        return usable < Math.max(10 * RESERVE, total / 10)
                ? Finding.warning(SUBJECT, found, "That is little: set retention, or take a larger disk.")
                : Finding.ok(SUBJECT, found);
    }

    /** @param micros the latency of each fsync, sorted, at least one */
    static Finding judgeForces(long[] micros) {
        long median = micros[micros.length / 2];
        long late = micros[micros.length * 99 / 100];
        String found = "forces a write in " + millis(median) + ", 99 % within " + millis(late);
        if (median < 20) {
            return Finding.warning(
                    SUBJECT,
                    found,
                    "No disk is that fast: forces do not reach it, and a power cut takes what was acknowledged. In a"
                            + " test that does not matter.");
        }
        String advice =
                "Each acknowledgement waits for that. A disk whose cache survives a power cut (most NVMe disks for"
                        + " servers) takes well under a millisecond.";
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
