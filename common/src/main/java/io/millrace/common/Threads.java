package io.millrace.common;

import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;

/** Creates and joins named daemon threads. */
public final class Threads {

    private Threads() {}

    /** Returns a thread that is not started yet. */
    public static Thread daemon(String name, Runnable task) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        return thread;
    }

    /** Returns a factory whose threads all have the same name. */
    public static ThreadFactory named(String name) {
        return task -> daemon(name, task);
    }

    /** Returns a factory of threads named {@code prefix-1}, {@code prefix-2} and so on. */
    public static ThreadFactory numbered(String prefix) {
        AtomicInteger count = new AtomicInteger();
        return task -> daemon(prefix + "-" + count.incrementAndGet(), task);
    }

    /** As {@link Thread#join(long)}. An interrupt ends the wait, and remains set. */
    public static void join(Thread thread, long timeoutMillis) {
        try {
            thread.join(timeoutMillis);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
