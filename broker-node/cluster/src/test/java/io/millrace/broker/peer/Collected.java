package io.millrace.broker.peer;

import io.grpc.stub.ServerCallStreamObserver;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/** One direction of a stream, whose messages wait in a queue. */
final class Collected<M> extends ServerCallStreamObserver<M> {
    private final Queue<M> messages;
    private @Nullable Throwable failure;

    Collected(Queue<M> messages) {
        this.messages = messages;
    }

    @Nullable
    Throwable failure() {
        return failure;
    }

    @Override
    public void onNext(M message) {
        messages.add(message);
    }

    @Override
    public void onError(Throwable why) {
        failure = why;
    }

    @Override
    public void onCompleted() {}

    @Override
    public boolean isCancelled() {
        return false;
    }

    @Override
    public void setOnCancelHandler(Runnable handler) {}

    @Override
    public void setCompression(String compression) {}

    @Override
    public boolean isReady() {
        return true;
    }

    @Override
    public void setOnReadyHandler(Runnable handler) {}

    @Override
    public void request(int count) {}

    @Override
    public void setMessageCompression(boolean enable) {}

    @Override
    public void disableAutoInboundFlowControl() {}
}
