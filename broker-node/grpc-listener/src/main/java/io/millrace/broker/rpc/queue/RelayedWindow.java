package io.millrace.broker.rpc.queue;

import io.millrace.broker.admission.Admission;
import io.millrace.broker.queue.worker.DeliveryWindow;
import io.millrace.broker.queue.worker.Reservation;
import io.millrace.v1.WorkResponse;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The window of a worker whose deliveries another broker relays. A large message needs memory at that broker first,
 * and then here. Thread safe.
 */
final class RelayedWindow implements DeliveryWindow {
    private final DeliveryWindow small;
    private final DeliveryWindow large;
    private final Consumer<WorkResponse.Reserve> send;
    private final AtomicLong ids = new AtomicLong();
    private final Map<Long, Request> unanswered = new ConcurrentHashMap<>();

    /**
     * @param large must use another lane than the relaying broker does. Otherwise two brokers could fill that lane with
     *     reservations for each other
     */
    RelayedWindow(DeliveryWindow small, DeliveryWindow large, Consumer<WorkResponse.Reserve> send) {
        this.small = small;
        this.large = large;
        this.send = send;
    }

    @Override
    public @Nullable Reservation tryReserve(int bytes) {
        return bytes <= Admission.SMALL_BYTES ? small.tryReserve(bytes) : null;
    }

    @Override
    public Reservation reserve(int bytes, Executor executor, Consumer<Reservation> reserved) {
        if (bytes <= Admission.SMALL_BYTES) {
            return small.reserve(bytes, executor, reserved);
        }
        Request request = new Request(ids.incrementAndGet(), bytes, executor, reserved);
        unanswered.put(request.id, request);
        send.accept(WorkResponse.Reserve.newBuilder()
                .setId(request.id)
                .setBytes(bytes)
                .build());
        return request;
    }

    /** Handles the other broker's answer. That to a cancelled request is ignored. */
    void reserved(long id) {
        Request request = unanswered.remove(id);
        if (request != null) {
            request.executor.execute(request::reserveHere);
        }
    }

    private final class Request implements Reservation {
        private final long id;
        private final int bytes;
        private final Executor executor;
        private final Consumer<Reservation> reserved;
        private final AtomicBoolean isClosed = new AtomicBoolean();
        private volatile Reservation here = Reservation.NONE;

        private Request(long id, int bytes, Executor executor, Consumer<Reservation> reserved) {
            this.id = id;
            this.bytes = bytes;
            this.executor = executor;
            this.reserved = reserved;
        }

        private void reserveHere() {
            here = large.reserve(bytes, executor, same -> reserved.accept(this));
            if (isClosed.get()) {
                here.close();
            }
        }

        @Override
        public void awaitClient() {
            here.awaitClient();
        }

        @Override
        public void close() {
            if (isClosed.compareAndSet(false, true)) {
                unanswered.remove(id);
                here.close();
                send.accept(WorkResponse.Reserve.newBuilder().setId(id).build());
            }
        }
    }
}
