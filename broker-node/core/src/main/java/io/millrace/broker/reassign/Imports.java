package io.millrace.broker.reassign;

import com.google.common.primitives.Ints;
import io.millrace.broker.host.RatePace;
import io.millrace.broker.leader.LeaderClient;
import io.millrace.broker.leader.RetryPolicy;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.produce.Appends;
import io.millrace.internal.v1.ImportRequest;
import io.millrace.internal.v1.ImportResponse;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.replication.shard.Shard;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;

/** The call that carries imports to the leader of a target shard, and its throttle. Thread safe; calls block. */
public final class Imports {
    private final Appends appends;
    private final LeaderClient leaders;
    private final LongSupplier nanos;
    private final RatePace pace;
    private final long bytesPerSecond;

    /** Fair, so that the reassignments of this broker share the rate equally. */
    private final ReentrantLock turns = new ReentrantLock(true);

    /** Registers the handler of the call. */
    public Imports(Appends appends, LeaderClient leaders, long bytesPerSecond, LongSupplier nanos) {
        this.appends = appends;
        this.leaders = leaders;
        this.nanos = nanos;
        this.bytesPerSecond = bytesPerSecond;
        this.pace = new RatePace(bytesPerSecond, nanos);
        leaders.handlers().register(PeerServiceGrpc.getImportReassignedMethod(), this::accept);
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
        return leaders.call(
                request.getShard(),
                RetryPolicy.of(fault -> false, deadlineNanos),
                PeerServiceGrpc.getImportReassignedMethod(),
                request);
    }

    private ImportResponse accept(ImportRequest request, long deadlineNanos) {
        Formats.require(Formats.THIRD, appends.partitions().image(), "Moving partitions");
        String resource = "shard/" + request.getShard();
        Shard target = appends.partitions().shard(request.getShard());
        appends.requireSpace(target.id(), resource, request.getSerializedSize());
        return Waiting.await(target.reassignments().accept(request, deadlineNanos), resource, deadlineNanos, nanos);
    }

    void stop() {
        pace.stop();
    }
}
