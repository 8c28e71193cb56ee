package io.millrace.cli.command;

import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Handles Ctrl-C and SIGTERM during long work. A shutdown hook calls {@code stop}, and gives the work some seconds to
 * finish (flush, commit, print a summary) before the process exits. The hook's thread calls {@code stop}, which must
 * therefore be thread safe.
 */
public final class Interruption {
    private static final long GRACE_SECONDS = 10;

    private final CountDownLatch ended = new CountDownLatch(1);
    private final Thread hook;

    private Interruption(Runnable stop) {
        this.hook = new Thread(
                () -> {
                    stop.run();
                    await();
                },
                "millrace-interruption");
    }

    /** Runs the work. If the process receives a signal meanwhile, calls {@code stop} and waits for the work to end. */
    public static <T> T during(Callable<T> work, Runnable stop) throws Exception {
        Interruption interruption = new Interruption(stop);
        Runtime.getRuntime().addShutdownHook(interruption.hook);
        try {
            return work.call();
        } finally {
            interruption.end();
        }
    }

    private void await() {
        try {
            if (!ended.await(GRACE_SECONDS, TimeUnit.SECONDS)) {
                System.err.println("millrace: the command did not stop within " + GRACE_SECONDS + " s of the interrupt."
                        + " Its last writes or commits may not be stored.");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void end() {
        ended.countDown();
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException e) {
            // The JVM is already shutting down: the hook has run.
            return;
        }
    }
}
