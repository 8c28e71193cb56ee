package io.millrace.broker.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Notifies systemd through its program {@code systemd-notify}, because Java has no Unix datagram sockets. */
public final class Systemd {
    private static final int TIMEOUT_SECONDS = 30;

    private Systemd() {}

    /** Whether a service manager expects notifications from this process. */
    public static boolean isListening() {
        return System.getenv("NOTIFY_SOCKET") != null;
    }

    /** Sends assignments of sd_notify(3), and waits until systemd has processed them. */
    public static void send(List<String> assignments) {
        List<String> command = new ArrayList<>(List.of("systemd-notify"));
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
