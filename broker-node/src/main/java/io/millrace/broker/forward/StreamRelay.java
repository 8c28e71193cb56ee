package io.millrace.broker.forward;

import io.grpc.ClientCall;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ClientResponseObserver;
import io.millrace.v1.JoinRequest;
import io.millrace.v1.JoinResponse;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Forwards the stream of one member to a coordinator at another broker, one message at a time in each direction. Thread
 * safe.
 */
public final class MemberRelay {
    private final Back back;
    private final AtomicBoolean owesReady = new AtomicBoolean();
    private volatile @Nullable ClientCallStreamObserver<JoinRequest> requests;

    /** Receives the coordinator's messages. Called on network threads: must not block. */
    public interface Back {
        /** The last request was sent: the next one may follow. */
        void ready();

        /** Passes a response to the member. The next one comes after {@link MemberRelay#next}. */
        void passBack(JoinResponse response);

        /** The coordinator ended the stream, or the stream broke. */
        void ended();
    }

    private MemberRelay(Back back) {
        this.back = back;
    }

    static MemberRelay begin(ClientCall<JoinRequest, JoinResponse> call, Back back) {
        MemberRelay relay = new MemberRelay(back);
        var unused = ClientCalls.asyncBidiStreamingCall(call, relay.new Answers());
        return relay;
    }

    private final class Answers implements ClientResponseObserver<JoinRequest, JoinResponse> {
        @Override
        public void beforeStart(ClientCallStreamObserver<JoinRequest> stream) {
            stream.disableAutoRequestWithInitial(1);
            stream.setOnReadyHandler(MemberRelay.this::tellReady);
            requests = stream;
        }

        @Override
        public void onNext(JoinResponse response) {
            back.passBack(response);
        }

        @Override
        public void onError(Throwable failure) {
            back.ended();
        }

        @Override
        public void onCompleted() {
            back.ended();
        }
    }

    private ClientCallStreamObserver<JoinRequest> requests() {
        ClientCallStreamObserver<JoinRequest> begun = requests;
        if (begun == null) {
            throw new IllegalStateException("the call has not begun");
        }
        return begun;
    }

    public void send(JoinRequest request) {
        requests().onNext(request);
        owesReady.set(true);
        tellReady();
    }

    private void tellReady() {
        if (requests().isReady() && owesReady.compareAndSet(true, false)) {
            back.ready();
        }
    }

    public void next() {
        requests().request(1);
    }

    /** Cancels the stream, since the member has disconnected. */
    public void cancel() {
        requests().cancel("the member is gone", null);
    }
}
