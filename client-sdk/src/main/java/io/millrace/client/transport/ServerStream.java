package io.millrace.client.transport;

import io.grpc.MethodDescriptor;

/** A call with a stream of responses and no timeout. It may be retried until its first response. Immutable. */
public record ServerStream<Q, R>(MethodDescriptor<Q, R> method) {
    public static <Q, R> ServerStream<Q, R> of(MethodDescriptor<Q, R> method) {
        return new ServerStream<>(method);
    }
}
