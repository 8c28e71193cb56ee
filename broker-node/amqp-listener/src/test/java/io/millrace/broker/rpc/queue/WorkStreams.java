package io.millrace.broker.rpc.queue;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.millrace.broker.access.Caller;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.net.ClientSockets;
import io.millrace.broker.net.Refusals;
import io.millrace.broker.queue.QueueDispatch;
import io.millrace.broker.queue.admin.QueueAdmin;
import io.millrace.broker.queue.admin.QueueCore;
import io.millrace.broker.queue.source.RecordLoader;
import io.millrace.broker.rpc.call.CallReset;
import io.millrace.broker.rpc.call.CallSockets;
import io.millrace.broker.rpc.call.Callers;
import io.millrace.broker.rpc.call.Errors;
import io.millrace.broker.rpc.call.Gate;
import io.millrace.v1.WorkRequest;
import io.millrace.v1.WorkResponse;
import java.time.Instant;
import java.time.InstantSource;
import java.util.SplittableRandom;

/** Runs {@link WorkStream}s on simulated calls. */
public final class WorkStreams {
    private final QueueCore queues;
    private final QueueLeaders leaders;
    private final Errors errors;
    private final Gate gate;

    @SuppressWarnings("NullAway") // a stream looks queues up, but does not change them
    public WorkStreams(int broker, Partitions partitions, QueueDispatch dispatch, RecordLoader loader) {
        this.queues = new QueueCore(new QueueAdmin(null, partitions, null, null, null), null, dispatch, null, loader);
        this.leaders = new QueueLeaders(partitions);
        this.errors = new Errors(broker, (method, code) -> {});
        InstantSource clock = InstantSource.fixed(Instant.EPOCH);
        ClientSockets none = new ClientSockets(broker, new Refusals(broker, clock), clock, () -> 0);
        this.gate = new Gate(errors, broker, new CallSockets(none, headers -> false, true));
    }

    public StreamObserver<WorkRequest> accept(ServerCallStreamObserver<WorkResponse> responses) {
        Context call = new CallReset.Tracer()
                .newServerStreamTracer("Work", new Metadata())
                .filterContext(Context.ROOT);
        Context before = call.attach();
        try {
            WorkStream stream = Callers.as(
                    Caller.BROKER,
                    () -> new WorkStream(queues, leaders, errors, gate, new SplittableRandom(0), responses));
            stream.begin();
            return stream;
        } finally {
            call.detach(before);
        }
    }
}
