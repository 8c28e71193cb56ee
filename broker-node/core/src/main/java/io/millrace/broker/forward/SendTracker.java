package io.millrace.broker.forward;

import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;

/** Tracks whether any part of a call may have been sent: only after its connection is established. Thread safe. */
final class SendTracker extends ClientStreamTracer.Factory {
    private volatile boolean isPossible;

    CallOptions watched(CallOptions options) {
        return options.withStreamTracerFactory(this);
    }

    boolean isPossible() {
        return isPossible;
    }

    @Override
    public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata headers) {
        return new ClientStreamTracer() {
            @Override
            public void streamCreated(Attributes transport, Metadata sent) {
                isPossible = true;
            }
        };
    }
}
