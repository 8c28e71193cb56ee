package io.millrace.broker.rpc.queue;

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
        requestOne();
    }

    @Override
    public void passBack(WorkResponse response) {
        send(response);
    }

    @Override
    protected void taken() {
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
