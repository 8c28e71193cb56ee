package io.millrace.broker.rpc.queue;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.stub.ServerCallStreamObserver;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Lane;
import io.millrace.broker.forward.Forwarding;
import io.millrace.broker.forward.StreamRelay;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.broker.queue.worker.RelayMemory;
import io.millrace.broker.queue.worker.Reservation;
import io.millrace.broker.rpc.call.Errors;
import io.millrace.broker.rpc.call.Gate;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import io.millrace.v1.WorkRequest;
import io.millrace.v1.WorkResponse;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The stream of a worker that another broker serves. Its messages pass unchanged, also pings, so the worker's rules for
 * leases hold as on a direct stream. The other broker checks the worker's rights, and asks this one for the memory of
 * large messages.
 */
final class ForwardedWork extends DeliveryStream implements StreamRelay.Back<WorkResponse> {
    private final Forwarding others;
    private final int broker;
    private final RelayMemory memory = new RelayMemory(newWindow(Lane.SOCKET), this::reserved);

    /** Whether a request of the worker was passed on, and the next one is yet to be asked for. */
    private final AtomicBoolean isPaused = new AtomicBoolean();

    private final Object sending = new Object();

    @GuardedBy("sending")
    private boolean isRelayClosed;

    /** Null before the Hello. */
    private volatile @Nullable StreamRelay<WorkRequest, WorkResponse> relay;

    ForwardedWork(
            Forwarding others,
            int broker,
            Admission admission,
            Errors errors,
            Gate gate,
            ServerCallStreamObserver<WorkResponse> responses) {
        super(admission, errors, gate, responses);
        this.others = others;
        this.broker = broker;
    }

    @Override
    public void onNext(WorkRequest request) {
        try {
            if (relay == null) {
                relay = others.work(broker, this);
            }
            if (request.hasReserved()) {
                throw Faults.invalid(
                        "", "Clients must not send a Reserved message; only brokers send it to each other.");
            }
            isPaused.set(true);
            pass(
                    request.hasHello()
                            ? request.toBuilder()
                                    .setHello(request.getHello().toBuilder()
                                            .setReserves(true)
                                            .setRelayedFor(client(request.getHello())))
                                    .build()
                            : request);
            if (isEnded()) {
                release();
            }
        } catch (FaultException e) {
            fail(e);
        }
    }

    private void reserved(long id) {
        pass(WorkRequest.newBuilder()
                .setReserved(WorkRequest.Reserved.newBuilder().setId(id))
                .build());
    }

    private void pass(WorkRequest request) {
        synchronized (sending) {
            if (!isRelayClosed) {
                Objects.requireNonNull(relay).send(request);
            }
        }
    }

    @Override
    public void ready() {
        if (isPaused.compareAndSet(true, false)) {
            requestOne();
        }
    }

    @Override
    public void passBack(WorkResponse response) {
        if (response.hasReserve()) {
            memory.request(response.getReserve().getId(), response.getReserve().getBytes());
            return;
        }
        List<Reservation> reserved = response.getDeliveries().getMessagesList().stream()
                .map(one ->
                        memory.arrived(one.getSerializedSize() + (1 + one.getHeadersCount()) * Delivery.OBJECT_BYTES))
                .toList();
        send(response);
        sent(reserved);
    }

    @Override
    protected void taken() {
        super.taken();
        StreamRelay<WorkRequest, WorkResponse> open = relay;
        if (open != null) {
            open.resume();
        }
    }

    /** The other broker ends the stream, after it has read the worker's last settlements. */
    @Override
    protected void halfClosed() {
        StreamRelay<WorkRequest, WorkResponse> open = relay;
        if (open == null) {
            super.halfClosed();
            return;
        }
        synchronized (sending) {
            isRelayClosed = true;
            open.halfClose();
        }
    }

    @Override
    public void ended(@Nullable Fault why) {
        finish(why == null ? responses::onCompleted : () -> responses.onError(errors.exception(why)));
    }

    @Override
    protected void stop() {
        fail(gate.stoppingFault().asException());
    }

    @Override
    protected void release() {
        memory.close();
        StreamRelay<WorkRequest, WorkResponse> open = relay;
        if (open != null) {
            open.cancel();
        }
    }
}
