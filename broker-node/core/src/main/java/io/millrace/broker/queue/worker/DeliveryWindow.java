package io.millrace.broker.queue.worker;

import io.millrace.broker.quota.Tenant;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reserves the memory for the deliveries to a client. A message is leased only with a reservation. Thread safe. */
public interface DeliveryWindow {
    /** For a worker that receives no messages, or keeps none. */
    DeliveryWindow UNLIMITED = new DeliveryWindow() {
        @Override
        public Reservation tryReserve(int bytes) {
            return Reservation.NONE;
        }

        @Override
        public Reservation reserve(int bytes, Executor executor, Consumer<Reservation> reserved) {
            executor.execute(() -> reserved.accept(Reservation.NONE));
            return Reservation.NONE;
        }
    };

    /** Returns whose quota the deliveries count against. */
    default Tenant tenant() {
        return Tenant.EXEMPT;
    }

    /** Reserves memory if that needs no wait; null otherwise. */
    @Nullable
    Reservation tryReserve(int bytes);

    /**
     * Reserves memory when there is some.
     *
     * @param reserved called by {@code executor} with the result
     * @return the same reservation. Closing it cancels the wait; {@code reserved} may still run if it was due already
     */
    Reservation reserve(int bytes, Executor executor, Consumer<Reservation> reserved);
}
