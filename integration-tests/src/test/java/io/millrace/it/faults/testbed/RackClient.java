package io.millrace.it.faults.testbed;

import org.jspecify.annotations.Nullable;

/** A client library that reads from followers. Each has another broker's rack, so that broker's metrics show its reads. */
public enum RackClient {
    KAFKA(1, "kafka"),
    MILLRACE(2, "grpc"),
    LIBRDKAFKA(3, null);

    private final int broker;
    private final @Nullable String sessionProtocol;

    RackClient(int broker, @Nullable String sessionProtocol) {
        this.broker = broker;
        this.sessionProtocol = sessionProtocol;
    }

    public int broker() {
        return broker;
    }

    public String rack() {
        return Testbed.rack(broker);
    }

    /** Returns the label of the client's incremental fetches; null: it sends only full ones. */
    public @Nullable String sessionProtocol() {
        return sessionProtocol;
    }
}
