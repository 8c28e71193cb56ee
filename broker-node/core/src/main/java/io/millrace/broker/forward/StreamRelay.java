package io.millrace.broker.forward;

import io.grpc.ClientCall;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ClientResponseObserver;
import io.millrace.error.Fault;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Forwards the stream of a group's member or of a worker to another broker, one message at a time in each direction.
 * Thread safe.
 *
 * @param <Q> request
 * @param <A> response
 */
public final class StreamRelay<Q, A> {
    private final int broker;
    private final Outcomes outcomes;
    private final Back<A> back;
    private final AtomicBoolean owesReady = new AtomicBoolean();
    private final AtomicBoolean owesNext = new AtomicBoolean();
    private final AtomicBoolean isCancelled = new AtomicBoolean();
    private volatile @Nullable ClientCallStreamObserver<Q> requests;

    /** Receives the other broker's messages. Called on network threads: must not block. */
    public interface Back<A> {
        /** The last request was sent: the next one may follow. */
        void ready();

        /** Passes a response to the client. */
        void passBack(A response);

        /** Whether the client takes another response. If not, call {@link StreamRelay#resume} once it does. */
        boolean isReading();

        /** @param why null: the other broker has completed the stream */
        void ended(@Nullable Fault why);
    }

    private StreamRelay(int broker, Outcomes outcomes, Back<A> back) {
        this.broker = broker;
        this.outcomes = outcomes;
        this.back = back;
    }

    static <Q, A> StreamRelay<Q, A> begin(int broker, ClientCall<Q, A> call, Outcomes outcomes, Back<A> back) {
        StreamRelay<Q, A> relay = new StreamRelay<>(broker, outcomes, back);
        var _ = ClientCalls.asyncBidiStreamingCall(call, relay.new Answers());
        return relay;
    }

    private final class Answers implements ClientResponseObserver<Q, A> {
        @Override
        public void beforeStart(ClientCallStreamObserver<Q> stream) {
            stream.disableAutoRequestWithInitial(1);
            stream.setOnReadyHandler(StreamRelay.this::notifyReady);
            requests = stream;
        }

        @Override
        public void onNext(A response) {
            back.passBack(response);
            owesNext.set(true);
            resume();
        }

        @Override
        public void onError(Throwable failure) {
            back.ended(outcomes.broken(broker, failure));
        }

        @Override
        public void onCompleted() {
            back.ended(null);
        }
    }

    private ClientCallStreamObserver<Q> requests() {
        return Objects.requireNonNull(requests, "the forwarded gRPC call has not started");
    }

    /** Sends a request. Called by one thread at a time, as is {@link #halfClose}. */
    public void send(Q request) {
        sendUnlessCancelled(() -> requests().onNext(request));
        owesReady.set(true);
        notifyReady();
    }

    /** Tells the other broker that the client has sent its last request. */
    public void halfClose() {
        sendUnlessCancelled(requests()::onCompleted);
    }

    private void sendUnlessCancelled(Runnable send) {
        try {
            send.run();
        } catch (IllegalStateException e) {
            if (!isCancelled.get()) {
                throw e;
            }
        }
    }

    private void notifyReady() {
        if (requests().isReady() && owesReady.compareAndSet(true, false)) {
            back.ready();
        }
    }

    /** Requests the next response, if the client has read the previous one. */
    public void resume() {
        if (back.isReading() && owesNext.compareAndSet(true, false)) {
            requests().request(1);
        }
    }

    /** Cancels the stream, since the client's stream has ended. */
    public void cancel() {
        if (isCancelled.compareAndSet(false, true)) {
            requests().cancel("the client disconnected", null);
        }
    }
}
