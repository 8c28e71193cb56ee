package io.millrace.client.produce;

import io.millrace.client.cluster.Pause;
import io.millrace.client.transport.BrokerAddress;
import io.millrace.client.transport.Connection;
import io.millrace.client.transport.TalkStream;
import io.millrace.client.transport.Unanswered;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.v1.ProduceRequest;
import io.millrace.v1.ProduceResponse;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The produce stream to one broker and its pending requests. A stream that breaks is reopened after a pause, and its
 * pending requests are returned to the sender. Owned by the sender's thread; the stream notifies it through the
 * mailbox.
 */
final class BrokerLane {
    private final BrokerAddress broker;
    private final Supplier<Connection> connection;
    private final SenderMailbox mailbox;
    private final Unanswered<Request> requests = new Unanswered<>();
    private final Pause pause = new Pause();
    private final LinkWindow window;
    private @Nullable TalkStream<ProduceRequest, ProduceResponse> stream;
    private long pendingBytes;

    /** When the oldest pending request was sent, or its predecessor was answered, whichever is later. */
    private long oldestSinceNanos;

    /**
     * A pending request; its batches are in the order of its parts.
     *
     * @param carriedBytes its size, and that of the requests that were pending when it was sent
     */
    record Request(List<Part> parts, int bytes, long carriedBytes, long sentNanos) {}

    record Part(PartitionQueue queue, OutboundBatch batch) {}

    BrokerLane(BrokerAddress broker, Supplier<Connection> connection, SenderMailbox mailbox, long requestNanos) {
        this.window = new LinkWindow(requestNanos);
        this.broker = broker;
        this.connection = connection;
        this.mailbox = mailbox;
    }

    BrokerAddress broker() {
        return broker;
    }

    int inFlight() {
        return requests.count();
    }

    /** Returns whether the lane is not paused, and the window and the transport accept more data. */
    boolean isReady(long nowNanos) {
        if (pause.lasts(nowNanos) || freeBytes() <= 0) {
            return false;
        }
        TalkStream<ProduceRequest, ProduceResponse> present = stream;
        return present == null || requests.count() == 0 || present.isReady();
    }

    LinkWindow window() {
        return window;
    }

    long freeBytes() {
        return window.bytes() - pendingBytes;
    }

    Pause pause() {
        return pause;
    }

    /** Sends a request, and opens a stream if there is none. If this fails, the stream is reported as closed. */
    void send(ProduceRequest.Builder request, List<Part> parts, int bytes, long nowNanos) {
        if (requests.count() == 0) {
            oldestSinceNanos = nowNanos;
        }
        pendingBytes += bytes;
        long id = requests.add(new Request(parts, bytes, pendingBytes, nowNanos));
        TalkStream<ProduceRequest, ProduceResponse> present = stream;
        if (present == null) {
            present = open();
            if (present == null) {
                return;
            }
        }
        present.send(request.setRequestId(id).build());
    }

    private @Nullable TalkStream<ProduceRequest, ProduceResponse> open() {
        long number = requests.nextStream();
        try {
            stream = connection.get().openProduce(new Listener(number));
        } catch (FaultException e) {
            // Treats this as a stream that was closed at once, so that all failures are handled in one way.
            mailbox.post(new SenderEvent.StreamClosed(this, number, e.fault()));
        }
        return stream;
    }

    /** Returns the request that belongs to the response; {@code null}: it is not pending any more. */
    @Nullable
    Request answered(long ofStream, ProduceResponse response, long nowNanos) {
        if (requests.isPresent(ofStream)) {
            pause.succeeded();
        }
        Request oldest = requests.oldest();
        Request request = requests.answered(ofStream, response.getRequestId());
        if (request != null) {
            pendingBytes -= request.bytes();
            window.answered(request.carriedBytes(), nowNanos - request.sentNanos());
            if (request.equals(oldest)) {
                oldestSinceNanos = nowNanos;
            }
        }
        return request;
    }

    /**
     * Called when a stream has ended. Returns its pending requests in the order in which they were sent; empty if the
     * stream was abandoned before.
     */
    List<Request> closed(long ofStream, long nowNanos) {
        if (requests.isPresent(ofStream)) {
            window.lost(pendingBytes, silentNanos(nowNanos));
            pendingBytes = 0;
            stream = null;
        }
        return requests.closed(ofStream);
    }

    /** Returns how long a response has been due. The time that a request waits behind others does not count. */
    long silentNanos(long nowNanos) {
        return requests.count() == 0 ? 0 : nowNanos - oldestSinceNanos;
    }

    /** Returns the batches of the oldest pending request. */
    List<Part> oldest() {
        Request oldest = requests.oldest();
        return oldest == null ? List.of() : oldest.parts();
    }

    /** Cancels the stream; its end is reported like any other. */
    void abandon(String why) {
        TalkStream<ProduceRequest, ProduceResponse> present = stream;
        if (present != null) {
            present.cancel(why, null);
        }
    }

    /** Forwards events of network threads to the mailbox. */
    private final class Listener implements TalkStream.Listener<ProduceResponse> {
        private final long number;

        Listener(long number) {
            this.number = number;
        }

        @Override
        public void onMessage(ProduceResponse response) {
            mailbox.post(new SenderEvent.Answered(BrokerLane.this, number, response));
        }

        @Override
        public void onReady() {
            mailbox.wake();
        }

        @Override
        public void onClosed(Fault why) {
            mailbox.post(new SenderEvent.StreamClosed(BrokerLane.this, number, why));
        }
    }
}
