package io.millrace.broker.metadata.replica;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.routing.MetadataChange;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import io.millrace.replication.Leadership;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * A Raft term in which this broker leads the metadata. Its changes enter the log in this term or not at all: they are
 * neither forwarded to the next leader, nor repeated when this broker leads again. Thread safe.
 */
public final class MetadataTerm {
    private final MetadataReplica replica;
    private final long number;
    private final MetadataShard metadata;
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

    MetadataTerm(MetadataReplica replica, long number, MetadataShard shared, LongConsumer awaitShown) {
        this.replica = replica;
        this.number = number;
        Function<Supplier<MetadataChange>, MetadataChange> inTerm = attempt -> {
            check();
            MetadataChange change = attempt.get();
            awaitShown.accept(change.version());
            return change;
        };
        this.metadata = shared.changedBy(
                entry -> inTerm.apply(() -> replica.change(entry, number)),
                (entry, fingerprint, deadline) ->
                        inTerm.apply(() -> replica.changePlacement(entry, fingerprint, number)));
    }

    public long number() {
        return number;
    }

    /** Returns the metadata for the work of this term. Its changes fail with NOT_LEADER once the term has ended. */
    public MetadataShard metadata() {
        return metadata;
    }

    public ClusterImage image() {
        return replica.image();
    }

    public boolean isCurrent() {
        Leadership leadership = replica.leadership();
        return !ended.isDone() && leadership.leading() && leadership.term() == number;
    }

    /** Ends the work that uses this object, even if the broker still leads. */
    public void end() {
        ended.complete(true);
    }

    /** Throws NOT_LEADER if the term has ended. */
    public void check() {
        if (!isCurrent()) {
            throw hasEnded();
        }
    }

    static FaultException hasEnded() {
        return Faults.failed(ErrorCode.NOT_LEADER, "shard/0", "This broker no longer leads the metadata.");
    }

    /** Waits for a time, or until {@link #end}. Then it does the {@link #check}. */
    public void pause(long nanos) {
        try {
            var _ = replica.callClock().await(ended, nanos);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw Faults.failed(ErrorCode.STOPPING, "shard/0", "The broker is stopping.", e);
        }
        check();
    }

    /** Returns the shard time of the metadata. */
    public long nowMillis() {
        return TimeUnit.MICROSECONDS.toMillis(replica.nowMicros());
    }

    /** See {@link MetadataReplica#scheduleSnapshot}. */
    public Supplier<ClusterImage> scheduleSnapshot(long backup, BooleanSupplier isDue) {
        check();
        return replica.scheduleSnapshot(number, backup, isDue);
    }
}
