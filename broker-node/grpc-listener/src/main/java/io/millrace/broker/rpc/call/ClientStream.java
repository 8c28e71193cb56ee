package io.millrace.broker.rpc.call;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

/**
 * The broker's end of a bidirectional stream. It ends once: with an answer, with an error, or because the connection
 * broke. The lock guards the response observer, which any thread may use.
 *
 * @param <Q> request
 * @param <A> response
 */
public abstract class ClientStream<Q, A> implements StreamObserver<Q> {
    protected final Errors errors;
    protected final Gate gate;
    protected final ServerCallStreamObserver<A> responses;
    protected final Object lock = new Object();
    private final Runnable onStop = this::stop;

    @GuardedBy("lock")
    protected boolean isEnded;

    @GuardedBy("lock")
    private boolean isHalfClosed;

    protected ClientStream(Errors errors, Gate gate, ServerCallStreamObserver<A> responses) {
        this.errors = errors;
        this.gate = gate;
        this.responses = responses;
    }

    /** Requests the first message. Must run before the call's handler returns. */
    public void begin() {
        responses.disableAutoRequest();
        responses.setOnReadyHandler(this::taken);
        responses.setOnCancelHandler(this::closed);
        responses.request(1);
        gate.onStop(onStop);
    }

    /** Called when the client has read its answers. */
    protected void taken() {}

    /** Called when the client has sent its last request. */
    protected void halfClosed() {
        completeWhenDone();
    }

    /** Called when the broker stops. The stream ends with its last answer, so that the client finds another broker. */
    protected void stop() {
        completeWhenDone();
    }

    /** Called when the call is over: the network has nothing of it any more. */
    protected void closed() {
        broken();
    }

    /** Releases what an ended stream holds. May be called more than once. */
    protected void release() {}

    /** Whether all requests are answered. */
    @GuardedBy("lock")
    protected boolean isIdle() {
        return true;
    }

    protected final boolean isEnded() {
        synchronized (lock) {
            return isEnded;
        }
    }

    /** Whether the stream is open, and the client has read its answers. */
    public final boolean isReading() {
        synchronized (lock) {
            return !isEnded && responses.isReady();
        }
    }

    /** Reads the next request, unless the stream has ended. */
    protected final void requestOne() {
        synchronized (lock) {
            if (!isEnded) {
                responses.request(1);
            }
        }
    }

    /** Sends a response, unless the stream has ended. */
    protected final void send(A response) {
        synchronized (lock) {
            if (!isEnded) {
                responses.onNext(response);
            }
        }
    }

    /** Ends an idle stream if the client has sent its last request, or the broker stops. */
    protected final void completeWhenDone() {
        synchronized (lock) {
            if (!isIdle() || (!isHalfClosed && !gate.isStopping())) {
                return;
            }
            finish(
                    isHalfClosed
                            ? responses::onCompleted
                            : () -> responses.onError(errors.exception(gate.stoppingFault())));
        }
        release();
    }

    protected final void fail(RuntimeException failure) {
        finish(() -> responses.onError(errors.exception(failure)));
        release();
    }

    /** Ends the stream without an answer. */
    protected final void broken() {
        finish(() -> {});
        release();
    }

    /** Ends the stream. The farewell runs if the stream has not ended yet. */
    protected final void finish(Runnable farewell) {
        gate.forget(onStop);
        synchronized (lock) {
            if (!isEnded) {
                isEnded = true;
                farewell.run();
            }
        }
    }

    @Override
    public final void onError(Throwable failure) {
        broken();
    }

    @Override
    public final void onCompleted() {
        synchronized (lock) {
            isHalfClosed = true;
        }
        halfClosed();
    }
}
