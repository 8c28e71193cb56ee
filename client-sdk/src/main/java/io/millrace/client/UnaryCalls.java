package io.millrace.client;

import io.millrace.client.cluster.ClusterView;
import io.millrace.client.transport.Unary;
import io.millrace.error.FaultException;

/** Calls any broker of the cluster, and throws its errors as {@link MillraceException}. Thread safe. */
record UnaryCalls(ClusterView cluster, long timeoutNanos) {
    <Q, R> R call(Unary<Q, R> unary, Q request) {
        try {
            return cluster.rpc().call(unary, request, timeoutNanos);
        } catch (FaultException e) {
            throw Failures.of(e);
        }
    }
}
