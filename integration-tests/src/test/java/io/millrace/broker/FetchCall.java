package io.millrace.broker;

import io.grpc.Channel;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.v1.FetchRequest;
import io.millrace.v1.FetchResponse;
import io.millrace.v1.FetchServiceGrpc;

/** A Fetch stream of a test. */
public final class FetchCall extends TestCall<FetchRequest, FetchResponse> {
    public FetchCall(TestBroker broker) {
        this(broker.channel());
    }

    FetchCall(Channel channel) {
        super(observer -> FetchServiceGrpc.newStub(channel).fetch(observer));
    }
}
