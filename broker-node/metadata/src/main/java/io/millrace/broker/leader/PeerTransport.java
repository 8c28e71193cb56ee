package io.millrace.broker.leader;

import io.grpc.MethodDescriptor;
import java.util.concurrent.CompletableFuture;

/** Sends the unary calls of {@code peer.proto} to other brokers. Thread safe. */
public interface PeerTransport {
    /**
     * Calls a broker without blocking. The future completes by the deadline, possibly on a network thread. It fails with
     * the fault of the other broker, or with UNKNOWN_OUTCOME if that broker did not respond.
     */
    <Q, A> CompletableFuture<A> call(int broker, MethodDescriptor<Q, A> method, Q request, long deadlineNanos);
}
