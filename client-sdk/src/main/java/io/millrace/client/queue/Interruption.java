package io.millrace.client.queue;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/** Interrupts a handler only while it processes certain messages, never during the next ones. Thread safe. */
final class Interruption {
    private final ReentrantLock lock = new ReentrantLock();

    @GuardedBy("lock")
    private @Nullable Thread worker;

    @GuardedBy("lock")
    private boolean isAsked;

    /** Called by the handler's thread when it begins. */
    void enter() {
        lock.lock();
        try {
            worker = Thread.currentThread();
            if (isAsked) {
                worker.interrupt();
            }
        } finally {
            lock.unlock();
        }
    }

    /** Called by the handler's thread when it has ended; clears its interrupt status. */
    void exit() {
        lock.lock();
        try {
            worker = null;
            var _ = Thread.interrupted();
        } finally {
            lock.unlock();
        }
    }

    void interrupt() {
        lock.lock();
        try {
            isAsked = true;
            if (worker != null) {
                worker.interrupt();
            }
        } finally {
            lock.unlock();
        }
    }
}
