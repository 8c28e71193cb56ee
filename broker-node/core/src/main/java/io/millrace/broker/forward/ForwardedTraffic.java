package io.millrace.broker.forward;

import com.google.protobuf.MessageLite;
import java.util.concurrent.atomic.LongAdder;

/** Counts forwarded requests since the start. Thread safe. */
public final class ForwardedTraffic {
    private final LongAdder requests = new LongAdder();
    private final LongAdder failures = new LongAdder();
    private final LongAdder bytes = new LongAdder();

    void requestSent(MessageLite request) {
        requests.increment();
        bytes.add(request.getSerializedSize());
    }

    void responseReceived(MessageLite answer) {
        bytes.add(answer.getSerializedSize());
    }

    void failed() {
        failures.increment();
    }

    /** Returns the number of requests that were sent to other brokers. */
    public long requests() {
        return requests.sum();
    }

    /** Returns the number of these requests without an answer. */
    public long failures() {
        return failures.sum();
    }

    /** Returns the size of the messages in both directions. */
    public long bytes() {
        return bytes.sum();
    }
}
