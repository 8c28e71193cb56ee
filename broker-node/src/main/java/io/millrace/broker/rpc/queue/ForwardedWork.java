package io.millrace.broker.rpc.queue;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.stub.ServerCallStreamObserver;
import io.millrace.broker.forward.HomeCalls;
import io.millrace.broker.forward.StreamRelay;
import io.millrace.broker.rpc.call.ClientStream;
import io.millrace.broker.rpc.call.Errors;
import io.millrace.broker.rpc.call.Gate;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.v1.WorkRequest;
import io.millrace.v1.WorkResponse;
import org.jspecify.annotations.Nullable;

/**
 * The stream of a worker that another broker serves. All messages pass unchanged, also pings, so the worker's rules for
 * leases hold as on a direct stream. The other broker checks the worker's rights.
 */
final class ForwardedWork extends ClientStream<WorkRequest, WorkResponse> implements StreamRelay.Back<WorkResponse> {
    private final HomeCalls others;
    private final int broker;

    /** Null before the Hello. */
    private volatile @Nullable StreamRelay<WorkRequest, WorkResponse> relay;

    @GuardedBy("lock")
    private boolean owesNext;

    ForwardedWork(
            HomeCalls others, int broker, Errors errors, Gate gate, ServerCallStreamObserver<WorkResponse> responses) {
        super(errors, gate, responses);
        this.others = others;
        this.broker = broker;
    }

    @Override
    public void onNext(WorkRequest request) {
        try {
            StreamRelay<WorkRequest, WorkResponse> open = relay;
            if (open == null) {
                open = others.work(broker, this);
                relay = open;
            }
            open.send(request);
            if (isEnded()) {
                release();
            }
        } catch (FaultException e) {
            fail(e);
        }
    }

    @Override
    public void ready() {
        synchronized (lock) {
            if (!isEnded) {
                responses.request(1);
            }
        }
    }

    @Override
    public void passBack(WorkResponse response) {
        synchronized (lock) {
            send(response);
            owesNext = true;
        }
        taken();
    }

    /** Requests the next message from the relay, once the worker has read the previous one. */
    @Override
    protected void taken() {
        StreamRelay<WorkRequest, WorkResponse> open = relay;
        synchronized (lock) {
            if (open == null || !owesNext || isEnded || !responses.isReady()) {
                return;
            }
            owesNext = false;
        }
        open.next();
    }

    /** The other broker ends the stream, after it has read the worker's last settlements. */
    @Override
    protected void halfClosed() {
        StreamRelay<WorkRequest, WorkResponse> open = relay;
        if (open == null) {
            super.halfClosed();
        } else {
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
        StreamRelay<WorkRequest, WorkResponse> open = relay;
        if (open != null) {
            open.cancel();
        }
    }
}
