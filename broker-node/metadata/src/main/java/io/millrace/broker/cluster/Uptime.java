package io.millrace.broker.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The time since a machine's boot, including the time in which it was suspended. Setting the wall clock does not change
 * it.
 *
 * @param boot identifies the boot; contains no white space
 */
public record Uptime(String boot, long millis) {
    /** Reads the uptime from Linux's proc file system; null: the machine does not report it. */
    public static @Nullable Uptime read(Path proc) {
        try {
            String boot =
                    Files.readString(proc.resolve("sys/kernel/random/boot_id")).strip();
            String seconds = Files.readString(proc.resolve("uptime")).split(" ", 2)[0];
            return boot.matches("\\S+") ? new Uptime(boot, Math.round(Double.parseDouble(seconds) * 1_000)) : null;
        } catch (IOException | NumberFormatException e) {
            return null;
        }
    }

    /** Returns the time since an earlier reading; negative: that reading is not of this boot. */
    long millisSince(@Nullable Uptime earlier) {
        return earlier == null || !earlier.boot.equals(boot) ? -1 : millis - earlier.millis;
    }
}
