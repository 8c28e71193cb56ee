package io.millrace.spring;

import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the JVM running for the handlers, whose threads are daemons. After a handler has failed, it ends the application
 * as soon as nothing else keeps the JVM running. So it never ends a web server or a test runner. Thread safe.
 */
final class KeepAlive {
    private static final Logger LOG = LoggerFactory.getLogger(KeepAlive.class);
    private static final String THREAD = "millrace-handlers";

    /** The main thread has this name after the main method has returned. */
    private static final String RETURNED_MAIN_THREAD = "DestroyJavaVM";

    private final CountDownLatch stopped = new CountDownLatch(1);

    /**
     * @param failures returns why handlers have ended, by handler name
     * @param exit closes the application and ends the JVM
     */
    KeepAlive(Supplier<Map<String, String>> failures, Runnable exit) {
        Thread thread = new Thread(() -> watch(failures, exit), THREAD);
        thread.setDaemon(false);
        thread.start();
    }

    private void watch(Supplier<Map<String, String>> failures, Runnable exit) {
        try {
            while (!stopped.await(1, TimeUnit.SECONDS)) {
                Map<String, String> failed = failures.get();
                if (!failed.isEmpty()
                        && Thread.getAllStackTraces().keySet().stream().noneMatch(KeepAlive::isOfOtherWork)) {
                    LOG.error("Stopping the application, because handlers have failed: {}", failed);
                    exit.run();
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static boolean isOfOtherWork(Thread thread) {
        return !thread.isDaemon()
                && !thread.getName().equals(THREAD)
                && !thread.getName().equals(RETURNED_MAIN_THREAD);
    }

    void stop() {
        stopped.countDown();
    }
}
