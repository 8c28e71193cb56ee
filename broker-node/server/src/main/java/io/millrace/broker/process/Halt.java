package io.millrace.broker.process;

import io.millrace.storage.FailStop;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Halts the process. {@link Runtime#halt} alone may never return: it lets native libraries clean up, and RocksDB then
 * waits for threads that a hanging disk may block for ever. So a shell is started that kills the process if it still
 * runs a little later. The shell detects the end of the process by its standard input, which ends with the process. So
 * it cannot kill another process that has the same id.
 */
public final class Halt implements FailStop {
    private static final Logger LOG = LoggerFactory.getLogger(Halt.class);
    private static final int PATIENCE_SECONDS = 5;

    /** Maximum time to start the shell: the disk that hangs may contain the shell's own files. */
    private static final long SHELL_MILLIS = TimeUnit.SECONDS.toMillis(1);

    @Override
    public void fail(String what, Throwable cause) {
        LOG.error("HALT: durability can no longer be guaranteed: {}", what, cause);
        Thread killer = new Thread(Halt::killLater, "killer");
        killer.setDaemon(true);
        killer.start();
        try {
            killer.join(SHELL_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        Runtime.getRuntime().halt(ExitCode.HALTED.number());
    }

    private static void killLater() {
        try {
            Process _ = startWatchdog(ProcessHandle.current().pid(), PATIENCE_SECONDS);
        } catch (IOException e) {
            LOG.warn("Failed to start the watchdog that kills the process; the process may not exit", e);
        }
    }

    /** Starts a shell that kills a process unless its own input ends in time. It avoids timeout(1), which macOS lacks. */
    static Process startWatchdog(long pid, int seconds) throws IOException {
        String kill = "(sleep " + seconds + " && kill -9 " + pid + ") &";
        return new ProcessBuilder("sh", "-c", kill + " read -r line; kill -9 $!").start();
    }
}
