package io.millrace.it.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/**
 * A directory that brokers share, and that fails for all of them at once. It affects only processes that run on a
 * {@link FaultyMachine} and have its {@link #environment}. Thread safe.
 */
public final class FaultyMount {
    private static final int FAILURE = 0;
    private static final int HITS = 8;
    private static final int PATH_PART = 16;
    private static final int SWITCHES_BYTES = 48;

    private final List<String> environment;
    private final ByteBuffer switches;
    private boolean mayHaveDamage;

    /** The codes are those of {@code faults.c}. */
    public enum Failure {
        /** Reads and writes wait until the repair. */
        STALL(1),
        /** Reads and writes fail with EIO. */
        IO_ERROR(2),
        /** Writes fail with ENOSPC. */
        NO_SPACE(3),
        /** Writes succeed, but store flipped bits. */
        CORRUPTION(4);

        private final int code;

        Failure(int code) {
            this.code = code;
        }
    }

    public FaultyMount(Path directory) {
        Path file = directory.resolveSibling(directory.getFileName() + ".faults");
        environment = List.of("FAULTS_MOUNT_SWITCHES=" + file, "FAULTS_MOUNT=" + directory);
        switches = FaultyMachine.mapSwitches(file, SWITCHES_BYTES);
    }

    /** Returns the variables that a broker needs, each as NAME=value. */
    public List<String> environment() {
        return environment;
    }

    /** Starts a failure of the files whose path below the directory contains a text. */
    public synchronized void fail(Failure failure, String pathPart) {
        mayHaveDamage |= failure == Failure.CORRUPTION;
        switches.put(PATH_PART, (pathPart + '\0').getBytes(UTF_8));
        switches.putLong(HITS, 0);
        switches.putLong(FAILURE, failure.code);
    }

    /** Returns the number of system calls that the last failure has affected. */
    public synchronized long hits() {
        return switches.getLong(HITS);
    }

    /** Returns whether any failure so far has corrupted writes. */
    public synchronized boolean mayHaveDamage() {
        return mayHaveDamage;
    }

    public synchronized void repair() {
        switches.putLong(FAILURE, 0);
    }
}
