package io.millrace.amqp.server;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.broker.queue.worker.DeliveryWindow;
import io.millrace.broker.queue.worker.Reservation;
import io.millrace.broker.quota.Tenant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A window that can stop all deliveries to a connection, whatever credit its consumers have. Thread safe. */
final class PausableWindow implements DeliveryWindow {
    private final DeliveryWindow window;

    /** At most one for each consumer. */
    @GuardedBy("this")
    private final Set<Deferred> deferred = new LinkedHashSet<>();

    private volatile boolean isPaused;

    PausableWindow(DeliveryWindow window) {
        this.window = window;
    }

    boolean isPaused() {
        return isPaused;
    }

    void pause() {
        isPaused = true;
    }

    void resume() {
        List<Deferred> due;
        synchronized (this) {
            isPaused = false;
            due = List.copyOf(deferred);
            deferred.clear();
        }
        due.forEach(Deferred::request);
    }

    @Override
    public Tenant tenant() {
        return window.tenant();
    }

    @Override
    public @Nullable Reservation tryReserve(int bytes) {
        return isPaused ? null : window.tryReserve(bytes);
    }

    @Override
    public Reservation reserve(int bytes, Executor executor, Consumer<Reservation> reserved) {
        synchronized (this) {
            if (isPaused) {
                Deferred later = new Deferred(bytes, executor, reserved);
                deferred.add(later);
                return later;
            }
        }
        return window.reserve(bytes, executor, reserved);
    }

    /** A reservation that is requested after the pause. */
    private final class Deferred implements Reservation {
        private final int bytes;
        private final Executor executor;
        private final Consumer<Reservation> reserved;
        private volatile Reservation actual = Reservation.NONE;
        private volatile boolean isClosed;

        Deferred(int bytes, Executor executor, Consumer<Reservation> reserved) {
            this.bytes = bytes;
            this.executor = executor;
            this.reserved = reserved;
        }

        void request() {
            assign(window.reserve(bytes, executor, granted -> {
                assign(granted);
                reserved.accept(this);
            }));
        }

        private void assign(Reservation requested) {
            actual = requested;
            if (isClosed) {
                requested.close();
            }
        }

        @Override
        public void awaitClient() {
            actual.awaitClient();
        }

        @Override
        public void close() {
            isClosed = true;
            actual.close();
            synchronized (PausableWindow.this) {
                deferred.remove(this);
            }
        }
    }
}
