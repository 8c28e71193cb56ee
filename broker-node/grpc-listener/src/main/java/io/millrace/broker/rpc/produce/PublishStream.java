package io.millrace.broker.rpc.produce;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.Context;
import io.grpc.stub.ServerCallStreamObserver;
import io.millrace.broker.access.Caller;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.rpc.call.Callers;
import io.millrace.broker.rpc.call.ClientStream;
import io.millrace.broker.rpc.call.Errors;
import io.millrace.broker.rpc.call.Gate;
import io.millrace.error.FaultCodec;
import io.millrace.error.FaultException;
import io.millrace.v1.PublishRequest;
import io.millrace.v1.PublishResponse;
import io.millrace.v1.PublishResult;
import java.util.Optional;

/**
 * One stream of publish requests. Each request is stored before the next is processed, even if the client sent that
 * long before. So no request after a failed one is stored, and the client resumes with the failed one.
 *
 * <p>Requests and readiness events arrive one at a time on the pool for blocking calls; results and a stop arrive on any
 * thread. The lock guards the response observer and the fields.
 */
final class PublishStream extends ClientStream<PublishRequest, PublishResponse> {
    private final Caller caller = Callers.current();
    private final Publishing publishing;

    @GuardedBy("lock")
    private boolean owesRequest;

    @GuardedBy("lock")
    private boolean isBusy;

    PublishStream(
            Publishing publishing, Errors errors, Gate gate, ServerCallStreamObserver<PublishResponse> responses) {
        super(errors, gate, responses);
        this.publishing = publishing;
    }

    @Override
    public void onNext(PublishRequest request) {
        if (!setBusy(true)) {
            return;
        }
        Context context = Context.current();
        var _ = publishing
                .publish(caller, request)
                .whenComplete((response, failure) -> context.run(() -> {
                    if (failure == null) {
                        answer(response);
                    } else {
                        fail(new FaultException(Waiting.faultOf(failure, ""), failure));
                    }
                }));
    }

    private void answer(PublishResponse response) {
        send(response);
        Optional<PublishResult> failed = response.getResultsList().stream()
                .filter(PublishResult::hasError)
                .findFirst();
        if (failed.isPresent()) {
            fail(FaultCodec.decode(failed.get().getError()).asException());
        } else if (setBusy(false)) {
            synchronized (lock) {
                owesRequest = true;
            }
            taken();
        }
        completeWhenDone(); // after a stop or the client's last request while the stream was busy
    }

    /** Sets whether a request is in progress; returns false if the stream has ended. */
    private boolean setBusy(boolean busy) {
        synchronized (lock) {
            isBusy = busy;
            return !isEnded;
        }
    }

    /** Requests the next message, but not before the client reads its answers. */
    @Override
    protected void taken() {
        synchronized (lock) {
            if (owesRequest && responses.isReady()) {
                owesRequest = false;
                requestOne();
            }
        }
    }

    @Override
    @GuardedBy("lock")
    protected boolean isIdle() {
        return !isBusy;
    }
}
