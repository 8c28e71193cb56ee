package io.millrace.broker.rpc.call;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.Context;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.millrace.error.Fault;

/**
 * A call that an interceptor can end with an error while its service uses it. The service then sees a cancelled call,
 * and what it still sends is discarded. Thread safe.
 *
 * @param <Q> request
 * @param <A> response
 */
public class RefusableCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
    private final Context context = Context.current();
    private final Errors errors;
    private volatile boolean isRefused;

    @GuardedBy("this")
    private boolean isClosed;

    protected RefusableCall(ServerCall<Q, A> call, Errors errors) {
        super(call);
        this.errors = errors;
    }

    /** Ends the call, unless it has ended. */
    public final void refuse(Fault fault) {
        refuse(Errors.status(fault.code()), fault);
    }

    /** Ends the call with another status than the usual one of the fault. */
    public final synchronized void refuse(Status status, Fault fault) {
        if (!isClosed) {
            isClosed = true;
            isRefused = true;
            Status described = status.withDescription(Errors.described(fault).getDescription());
            context.run(() -> delegate().close(described, errors.trailers(fault)));
        }
    }

    public final synchronized boolean isClosed() {
        return isClosed;
    }

    @Override
    public synchronized void sendHeaders(Metadata headers) {
        if (!isRefused) {
            super.sendHeaders(headers);
        }
    }

    @Override
    public synchronized void sendMessage(A message) {
        if (!isRefused) {
            super.sendMessage(message);
        }
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
        if (!isRefused) {
            isClosed = true;
            super.close(status, trailers);
        }
    }

    /** Called once, when the network has nothing of the call any more. */
    protected void ended() {}

    /** Passes the call's events to the service, as a cancellation after a refusal. */
    protected class Events extends SimpleForwardingServerCallListener<Q> {
        protected Events(ServerCall.Listener<Q> service) {
            super(service);
        }

        @Override
        public void onHalfClose() {
            if (!isRefused) {
                super.onHalfClose();
            }
        }

        @Override
        public final void onCancel() {
            ended();
            super.onCancel();
        }

        @Override
        public final void onComplete() {
            ended();
            if (isRefused) {
                super.onCancel();
            } else {
                super.onComplete();
            }
        }
    }
}
