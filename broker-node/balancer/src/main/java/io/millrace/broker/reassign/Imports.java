package io.millrace.broker.reassign;

import com.google.common.primitives.Ints;
import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Grant;
import io.millrace.broker.admission.Lane;
import io.millrace.broker.host.RatePace;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.routing.CallPolicy;
import io.millrace.broker.metadata.routing.CallTarget;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.produce.Appends;
import io.millrace.internal.v1.ImportRequest;
import io.millrace.internal.v1.ImportResponse;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.replication.shard.Shard;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/** The call that carries imports to the leader of a target shard, and its throttle. Thread safe; calls block. */
public final class Imports {
    private final Appends appends;
    private final Admission admission;
    private final Router router;
    private final RatePace pace;
    private final long bytesPerSecond;

    /** Fair, so that the reassignments of this broker share the rate equally. */
    private final ReentrantLock turns = new ReentrantLock(true);

    /** Registers the handler of the call. */
    public Imports(Appends appends, Admission admission, Router router, long bytesPerSecond) {
        this.appends = appends;
        this.admission = admission;
        this.router = router;
        this.bytesPerSecond = bytesPerSecond;
        this.pace = new RatePace(bytesPerSecond, router.clock());
        router.handlers().register(PeerServiceGrpc.getImportReassignedMethod(), this::accept);
    }

    long copyRate() {
        return bytesPerSecond;
    }

    /** Waits until the rate allows these bytes, or until {@link #stop}. */
    void throttle(long bytes) {
        turns.lock();
        try {
            var unused = pace.take(Ints.saturatedCast(bytes));
        } finally {
            turns.unlock();
        }
    }

    /** Makes one attempt. */
    ImportResponse send(ImportRequest request, long deadlineNanos) {
        return router.call(
                CallTarget.shard(request.getShard()),
                CallPolicy.ONCE,
                PeerServiceGrpc.getImportReassignedMethod(),
                request,
                deadlineNanos);
    }

    private ImportResponse accept(ImportRequest request, long deadlineNanos) {
        Formats.require(Formats.THIRD, appends.partitions().image(), "Moving partitions");
        String resource = "shard/" + request.getShard();
        Shard target = appends.partitions().shard(request.getShard());
        appends.requireSpace(target.id(), resource, request.getSerializedSize());
        Supplier<ImportResponse> write =
                () -> router.awaitLocal(target.reassignments().accept(request, deadlineNanos), resource, deadlineNanos);
        if (request.getUrgent()) {
            return write.get(); // requests that wait for the end of the fence may hold all memory
        }
        CompletableFuture<Grant> granted = new CompletableFuture<>();
        Grant grant = admission.admit(
                Caller.BROKER, Lane.APPEND, request.getSerializedSize(), Runnable::run, granted::complete);
        try (grant) {
            router.awaitLocal(granted, resource, deadlineNanos);
            return write.get();
        }
    }

    void stop() {
        pace.stop();
    }
}
