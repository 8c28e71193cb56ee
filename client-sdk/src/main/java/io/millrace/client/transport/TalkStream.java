package io.millrace.client.transport;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.millrace.error.Effect;
import io.millrace.error.Fault;
import org.jspecify.annotations.Nullable;

/**
 * A bidirectional stream to one broker, on which both sides may send at any time. For one thread. It cannot be reused:
 * after it has closed, the client opens a new one.
 *
 * @param <Q> type of the sent messages
 * @param <R> type of the received messages
 */
public final class TalkStream<Q, R> {
    private final ClientCall<Q, R> call;
    private final Connection connection;
    private final int reconnects;
    private volatile boolean cancelled;

    /**
     * Called on a network thread, one call at a time.
     *
     * @param <R> type of the received messages
     */
    public interface Listener<R> {
        void onMessage(R message);

        /** Called when {@link #isReady} becomes true after it was false. */
        default void onReady() {}

        /** Called once, as the last call: pending requests get no response. */
        void onClosed(Fault why);
    }

    /** @param pending the effect that requests without a response may have had when the stream closes */
    TalkStream(Connection connection, ClientCall<Q, R> call, Effect pending, Listener<R> listener) {
        this.call = call;
        this.connection = connection;
        this.reconnects = connection.reconnects();
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(R message) {
                        call.request(1);
                        connection.accepted();
                        listener.onMessage(message);
                    }

                    @Override
                    public void onReady() {
                        listener.onReady();
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        listener.onClosed(connection.unlessRenewing(
                                StatusTranslator.of(status, trailers, connection.resource(), pending)));
                    }
                },
                new Metadata());
        call.request(2);
    }

    /**
     * Sends a message. The batches of a produce request are not copied before they are sent, so they must not change
     * until the response. If there is no response, they must never change.
     */
    public void send(Q message) {
        if (!cancelled) {
            call.sendMessage(message);
        }
    }

    /** Returns whether the client has a newer certificate than this stream. */
    public boolean isOutdated() {
        return reconnects != connection.reconnects();
    }

    /** Returns whether the transport accepts more data without buffering much of it. */
    public boolean isReady() {
        return call.isReady();
    }

    /** Ends the sending side; the broker then closes the stream. */
    public void end() {
        call.halfClose();
    }

    /** Cancels the stream; {@link Listener#onClosed} follows. Requests that are sent after this are discarded. */
    public void cancel(String why, @Nullable Throwable cause) {
        cancelled = true;
        call.cancel(why, cause);
    }
}
