package io.millrace.broker.verify;

import io.millrace.internal.v1.CheckReplicaPart;

/** Receives the results of a replica's check, in the order that the message defines, on one thread. */
public interface CheckSink {
    void take(CheckReplicaPart part);

    /** Whether the caller has cancelled the check. */
    boolean isCancelled();
}
