package io.millrace.broker.queue.worker;

import io.millrace.broker.admission.Admission;
import io.millrace.broker.quota.Throttle;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The memory that a worker waits for in its {@link DeliveryWindow}, or has got and not used yet. No message is assigned
 * to the worker meanwhile, so another one may take it. A worker above its quota waits in the same way, before it gets
 * memory. Used on the queues' thread.
 */
public final class WorkerMemory {
    private static final long STARVED_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The size of the requests that may be open together, so that one log entry can lease several messages. */
    private static final int AHEAD_BYTES = 512 << 10;

    private final DeliveryWindow window;
    private final List<Request> requests = new ArrayList<>();
    private final Throttle throttle;

    /** Since when the worker has waited for its quota; null: it does not. */
    private @Nullable Long throttledSinceNanos;

    private static final class Request {
        private final int bytes;
        private final long sinceNanos;
        private Reservation reservation = Reservation.NONE;
        private boolean isGranted;

        private Request(int bytes, long sinceNanos) {
            this.bytes = bytes;
            this.sinceNanos = sinceNanos;
        }

        private boolean isLike(int otherBytes) {
            return isSmall(bytes) == isSmall(otherBytes);
        }
    }

    WorkerMemory(WorkerListener line) {
        this.window = line.window();
        this.throttle = line.tenant().newReadThrottle();
    }

    private static boolean isSmall(int bytes) {
        return bytes <= Admission.SMALL_BYTES;
    }

    /** Takes the memory for a message; null: there is none now. */
    public @Nullable Reservation take(int bytes) {
        if (!throttle.tryAcquire(bytes)) {
            return null;
        }
        throttledSinceNanos = null;
        for (Request request : requests) {
            if (request.isGranted && request.isLike(bytes) && request.bytes >= bytes) {
                requests.remove(request);
                return request.reservation;
            }
        }
        return window.tryReserve(bytes);
    }

    /**
     * Requests the memory for a message that {@link #take} has none for, unless a similar request is open.
     *
     * @param messages how many such messages the worker could take
     * @param granted called by {@code thread} when {@link #take} has memory, with a task that releases it if unused
     */
    public void request(int bytes, int messages, long nowNanos, Executor thread, Consumer<Runnable> granted) {
        Runnable resume = () -> {
            throttledSinceNanos = null;
            granted.accept(() -> {});
        };
        if (!throttle.acquire(bytes, () -> thread.execute(resume))) {
            throttledSinceNanos = Objects.requireNonNullElse(throttledSinceNanos, nowNanos);
            return;
        }
        List.copyOf(requests).stream()
                .filter(one -> one.isGranted && one.isLike(bytes))
                .forEach(this::drop);
        if (requests.stream().anyMatch(one -> one.isLike(bytes))) {
            return;
        }
        int count = isSmall(bytes) ? 1 : Math.max(1, Math.min(messages, AHEAD_BYTES / bytes));
        for (int i = 0; i < count; i++) {
            Request request = new Request(bytes, nowNanos);
            requests.add(request);
            request.reservation = window.reserve(bytes, thread, same -> {
                if (requests.contains(request)) {
                    request.isGranted = true;
                    granted.accept(() -> drop(request));
                }
            });
        }
    }

    private void drop(Request request) {
        if (requests.remove(request)) {
            request.reservation.close();
        }
    }

    /** Whether the worker has waited for memory or its quota for more than a moment. */
    public boolean isStarved(long nowNanos) {
        for (Request request : requests) {
            if (!request.isGranted && nowNanos - request.sinceNanos > STARVED_NANOS) {
                return true;
            }
        }
        return throttledSinceNanos != null && nowNanos - throttledSinceNanos > STARVED_NANOS;
    }

    /** Counts an assigned message against the quota. */
    void charge(int wireBytes) {
        throttle.charge(wireBytes);
    }

    /** As {@link #release}, when the worker's stream has ended. */
    public void close() {
        release();
        throttle.release();
    }

    /** Cancels all requests, and releases unused memory. The worker keeps its place in the line for its quota. */
    public void release() {
        List.copyOf(requests).forEach(this::drop);
    }
}
