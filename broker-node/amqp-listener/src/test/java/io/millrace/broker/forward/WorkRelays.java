package io.millrace.broker.forward;

import io.grpc.ClientCall;
import io.millrace.broker.queue.QueueDispatch;
import io.millrace.broker.queue.worker.WorkerListener;
import io.millrace.broker.queue.worker.WorkerOptions;
import io.millrace.v1.WorkRequest;
import io.millrace.v1.WorkResponse;
import java.util.UUID;

/** Runs a {@link WorkRelay} on a simulated call. */
public final class WorkRelays {
    private WorkRelays() {}

    public static QueueDispatch.Session join(
            int self,
            int leader,
            ClientCall<WorkRequest, WorkResponse> call,
            String queue,
            UUID id,
            WorkerOptions options,
            WorkerListener listener) {
        return WorkRelay.begin(leader, call, new Outcomes(self), queue, id, options, listener);
    }
}
