package io.millrace.broker.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Notifies systemd through its program {@code systemd-notify}, because Java has no Unix datagram sockets. */
public final class Systemd {
    private static final Logger LOG = LoggerFactory.getLogger(Systemd.class);
    private static final String PROGRAM = "systemd-notify";
    private static final int TIMEOUT_SECONDS = 30;

    private Systemd() {}

    /** Whether a service manager expects notifications from this process, and they can be sent. */
    public static boolean isListening() {
        if (System.getenv("NOTIFY_SOCKET") == null) {
            return false;
        }
        boolean isInstalled = Stream.of(System.getenv().getOrDefault("PATH", "").split(":", -1))
                .anyMatch(folder -> Files.isExecutable(Path.of(folder, PROGRAM)));
        if (!isInstalled) {
            LOG.warn(
                    "NOTIFY_SOCKET is set, but {} is not on the PATH, so the broker will not report its start. Install it, or do not wait for a notification.",
                    PROGRAM);
        }
        return isInstalled;
    }

    /** Sends assignments of sd_notify(3), and waits until systemd has processed them. */
    public static void send(List<String> assignments) {
        List<String> command = new ArrayList<>(List.of(PROGRAM));
        command.addAll(assignments);
        try {
            Process process = new ProcessBuilder(command).inheritIO().start();
            try {
                if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS) || process.exitValue() != 0) {
                    throw new IOException("systemd-notify failed");
                }
            } finally {
                process.destroyForcibly();
            }
        } catch (IOException e) {
            throw new UncheckedIOException("Cannot report the state of the broker to systemd", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
