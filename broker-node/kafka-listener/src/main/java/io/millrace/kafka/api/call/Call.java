package io.millrace.kafka.api.call;

import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Grant;
import io.millrace.broker.fetch.ResponseBuffers;
import io.millrace.broker.produce.AppendOrder;
import io.millrace.kafka.security.ConnectionLogin;
import java.util.Queue;
import java.util.concurrent.Executor;

/**
 * The metadata of a request that a handler receives besides the body.
 *
 * @param clientId the name that the client gives itself; empty if none
 * @param login who the client is
 * @param unstored the batches of this connection that are not stored
 * @param appendOrder the order of this connection's appends
 * @param gaps the gaps at partition ends that this connection was told of
 * @param isOverQuota whether a Produce request has waited too long for its quota, and has to be refused
 * @param loop the thread of this connection; its tasks must be short and must not block
 * @param held the memory that the response occupies; released when the response was sent
 * @param buffers the pooled buffers with its records; released likewise
 */
public record Call(
        short version,
        String clientId,
        ConnectionLogin login,
        UnstoredBatches unstored,
        AppendOrder appendOrder,
        SeenGaps gaps,
        ConnectionFetches fetches,
        LastTransaction transaction,
        ClientLink link,
        ClientThrottles throttles,
        boolean isOverQuota,
        Executor loop,
        Queue<Grant> held,
        ResponseBuffers buffers) {
    public Caller caller() {
        return login.caller();
    }

    /** Returns the address of the client. */
    public String address() {
        return caller().address();
    }
}
