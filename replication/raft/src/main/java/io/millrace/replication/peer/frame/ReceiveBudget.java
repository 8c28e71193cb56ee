package io.millrace.replication.peer.frame;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Limits the bytes that were received and not yet released. Any thread. Requests that do not fit wait in order, so that
 * small payloads do not starve a large one.
 */
public final class ReceiveBudget {
    private final long limit;
    private final Deque<Wait> waiting = new ArrayDeque<>();
    private long taken;

    public ReceiveBudget(long limit) {
        this.limit = limit;
    }

    /**
     * A request for {@code bytes}, at most the limit. If it has to wait, {@code granted} runs once, on the thread that
     * released the bytes.
     */
    record Wait(long bytes, Runnable granted) {}

    /** Takes the bytes and returns true, or enqueues the request and returns false. */
    synchronized boolean take(Wait wait) {
        if (waiting.isEmpty() && taken + wait.bytes() <= limit) {
            taken += wait.bytes();
            return true;
        }
        waiting.add(wait);
        return false;
    }

    /** Removes a request from the queue. Returns false if it was already granted. */
    @SuppressWarnings("ReferenceEquality") // Equal requests are still different requests.
    synchronized boolean cancel(Wait wait) {
        return waiting.removeIf(each -> each == wait);
    }

    void release(long bytes) {
        Deque<Wait> granted = new ArrayDeque<>();
        synchronized (this) {
            taken -= bytes;
            collect(granted);
        }
        granted.forEach(wait -> wait.granted().run());
    }

    private void collect(Deque<Wait> granted) {
        while (!waiting.isEmpty() && taken + waiting.peek().bytes() <= limit) {
            Wait wait = waiting.remove();
            taken += wait.bytes();
            granted.add(wait);
        }
    }

    public synchronized long taken() {
        return taken;
    }
}
