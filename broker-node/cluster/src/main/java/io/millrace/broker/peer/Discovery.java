package io.millrace.broker.peer;

import io.millrace.broker.cluster.Address;
import io.millrace.broker.cluster.Forming;
import io.millrace.broker.ops.BrokerStatus;
import io.millrace.error.FaultException;

/** The calls by which a broker finds its cluster and receives the metadata. A simulation replaces them. Thread safe. */
public interface Discovery {
    /** Requests the identity of the broker at an address, and blocks for up to the timeout. */
    Forming.Answer hello(Address address, long timeoutNanos);

    /** Returns the status of another broker, with its replicas. Blocks until the deadline at most. */
    BrokerStatus status(int broker, long deadlineNanos) throws FaultException;

    /** Follows the metadata from its leader, until the stream ends or is closed. Fails if its address is unknown. */
    MetadataStream watch(int broker, MetadataStream stream) throws FaultException;
}
