package io.millrace.broker.leader;

import io.grpc.MethodDescriptor;

/** Sends the unary calls of {@code peer.proto} to other brokers. Thread safe. */
public interface PeerTransport {
    /**
     * Calls a broker, and blocks until the deadline at most.
     *
     * @throws io.millrace.error.FaultException the fault of the other broker, or UNKNOWN_OUTCOME if it did not respond
     */
    <Q, A> A call(int broker, MethodDescriptor<Q, A> method, Q request, long deadlineNanos);
}
