package io.millrace.broker.metadata.routing;

import static io.millrace.testing.Simulation.MICROS;
import static io.millrace.testing.Simulation.MILLIS;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.replication.Leadership;
import io.millrace.replication.ReplicatedLog;
import io.millrace.replication.ShardConfig;
import io.millrace.replication.ShardListener;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.EntryHeader;
import io.millrace.replication.state.EntryResult;
import io.millrace.replication.state.ShardClock;
import io.millrace.replication.state.codec.HeaderCodec;
import io.millrace.replication.write.SteppedWriter;
import io.millrace.replication.write.WriteRequest;
import io.millrace.storage.Extent;
import io.millrace.storage.LogPosition;
import io.millrace.storage.index.MemoryPartitionIndex;
import io.millrace.testing.Simulation;
import io.millrace.time.Time;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A real {@link Shard} in one broker process, with a simulated writer. As in the real writer, requests are refused
 * singly, and the others are committed in order, in entries of any size.
 */
public final class SimulatedReplica {

    private static final Fault OVERLOADED = Fault.of(ErrorCode.OVERLOADED, "", "the write queue is full");
    private static final Fault EXPIRED = Fault.of(ErrorCode.DEADLINE_EXCEEDED, "", "the request timed out");
    private static final Fault NOT_LEADER = Fault.of(ErrorCode.NOT_LEADER, "", "another broker leads");
    private static final Fault UNKNOWN = Fault.unknown(ErrorCode.UNKNOWN_OUTCOME, "", "the outcome is unknown");

    private final Simulation simulation;
    private final int broker;
    private final SimulatedShard log;
    private final MemoryPartitionIndex index;
    private final ShardClock clock;
    private final Shard shard;
    private final long openedNanos;
    private final SteppedWriter writer;

    // The entry in flight, and its result once it is committed:
    private ReplicatedLog.@Nullable Proposal proposal;
    private @Nullable EntryResult result;

    /** How far the shard's clock is set back. To save time, a follower applies its entries only when it needs them. */
    private long replayNanos;

    private boolean isImmediate;

    /** @param onRead runs before each read of a payload */
    public SimulatedReplica(
            Simulation simulation,
            SimulatedShard log,
            int broker,
            MemoryPartitionIndex index,
            ShardListener listener,
            Runnable onRead) {
        this.simulation = simulation;
        this.broker = broker;
        this.log = log;
        this.index = index;
        this.openedNanos = simulation.nanos();
        Time time = Time.of(simulation::instant, () -> simulation.nanos() - replayNanos);
        this.clock = new ShardClock(0, ChronoUnit.MICROS.between(Instant.EPOCH, time.instant()), simulation::nanos);
        this.shard = new Shard(
                log.id(), log.payloads(onRead), index, ShardConfig.DEFAULT, time, simulation::nanos, listener);
        this.writer = new SteppedWriter(shard.table(), index, simulation::nanos);
        shard.start(clock, this::submit, writer.attachments());
    }

    public Shard shard() {
        return shard;
    }

    public int broker() {
        return broker;
    }

    /** Returns the index for the broker's next process. It may lack the newest entries. */
    public MemoryPartitionIndex recoveredIndex() {
        if (simulation.chance(50)) {
            catchUp();
            index.flush();
        }
        return index.crashed();
    }

    void lead(long term) {
        follow(term);
        catchUp();
        shard.machine().onLeadership(new Leadership(term, Leadership.Role.LEADING, "b" + broker + "-1"));
    }

    /** Learns of a term, which ends the writes of earlier ones. */
    public void follow(long term) {
        if (term > shard.leadership().term()) {
            shard.machine().onLeadership(Leadership.none(term));
            if (result != null && simulation.chance(50)) {
                writer.succeed(result);
            } else if (proposal != null) {
                fail(writer.abandon(UNKNOWN), UNKNOWN);
            }
            proposal = null;
            result = null;
            fail(writer.takeAll(), NOT_LEADER);
        }
    }

    private static void fail(List<WriteRequest> requests, Fault fault) {
        requests.forEach(request -> request.fail(fault));
    }

    private void submit(WriteRequest request) {
        if (!shard.leadership().leading()) {
            request.fail(NOT_LEADER);
            return;
        }
        if (log.leader() == this) {
            log.observer().submitted(request);
        }
        if (isImmediate) {
            writer.submit(request);
            drain();
            return;
        }
        if (log.observer().mayRefuse(request) && simulation.chance(log.faults().refused())) {
            log.observer().refused(request);
            simulation.after(
                    simulation.chance(40) ? 0 : simulation.between(0, 15 * MILLIS), () -> request.fail(OVERLOADED));
            return;
        }
        writer.submit(request);
        if (request instanceof WriteRequest.Scheduled snapshot) {
            whileLeading(snapshot.latestNanos() - simulation.nanos(), this::propose);
        } else if (writer.queued() == 1) {
            whileLeading(simulation.between(1, 200 * MICROS), this::propose);
        }
    }

    private void whileLeading(long delayNanos, Runnable task) {
        long term = shard.leadership().term();
        simulation.after(delayNanos, () -> {
            if (log.term() == term) {
                task.run();
            }
        });
    }

    private void propose() {
        List<WriteRequest> expired = writer.takeExpired(simulation.nanos());
        expired.forEach(log.observer()::refused);
        fail(expired, EXPIRED);
        if (proposal != null || !writer.hasNext()) {
            return;
        }
        int requests = simulation.chance(80) ? writer.queued() : 1 + simulation.below(writer.queued());
        proposal = writer.propose(requests, log.term(), clock.stamp());
        if (simulation.chance(log.faults().refused())) {
            refuseEntry();
            return;
        }
        if (simulation.chance(log.faults().unknown())) {
            simulation.log(log, "reports an unknown outcome");
            log.observer().outcomeLost();
            fail(writer.abandon(UNKNOWN), UNKNOWN);
        }
        long maxNanos = simulation.chance(log.faults().slow()) ? 1_500 * MILLIS : 4 * MILLIS;
        int raftIndex = log.lastIndex() + 1;
        whileLeading(simulation.between(MILLIS / 2, maxNanos), () -> {
            if (log.lastIndex() < raftIndex) {
                finishEntry();
                propose();
            }
        });
    }

    private void finishEntry() {
        commit();
        writer.succeed(Objects.requireNonNull(result));
        proposal = null;
        result = null;
    }

    /**
     * Runs a task that blocks its thread for its writes, such as a compaction. Each write is committed at once, after
     * those that are queued. This replica must be the current leader, and must not be answering a write.
     */
    @CanIgnoreReturnValue
    public <T> T immediately(Function<Shard, T> task) {
        isImmediate = true;
        try {
            return task.apply(shard);
        } finally {
            isImmediate = false;
        }
    }

    private void drain() {
        isImmediate = false; // The answers may cause further writes, which must only be queued.
        while (proposal != null || writer.hasNext()) {
            if (proposal == null) {
                proposal = writer.propose(writer.queued(), log.term(), clock.stamp());
            }
            finishEntry();
        }
        isImmediate = true;
    }

    /** The requests of a refused entry return to the queue. Some appends expire there, so the others get new offsets. */
    private void refuseEntry() {
        simulation.log(log, "refuses an entry");
        proposal = null;
        List<WriteRequest> repeated = new ArrayList<>();
        List<WriteRequest> expired = new ArrayList<>();
        for (WriteRequest request : writer.abandon(NOT_LEADER)) {
            (request instanceof WriteRequest.Append && simulation.chance(50) ? expired : repeated).add(request);
        }
        writer.putBack(repeated);
        fail(expired, EXPIRED);
        whileLeading(MILLIS, this::propose);
    }

    /** Commits and applies the proposed entry, if there is one, without answering its requests. */
    void commit() {
        if (proposal == null) {
            return;
        }
        EntryHeader header = HeaderCodec.decode(proposal.body());
        ByteBuffer payload = ByteBuffer.allocate(
                proposal.payload().stream().mapToInt(ByteBuffer::remaining).sum());
        proposal.payload().forEach(payload::put);
        log.append(proposal.body(), payload);
        result = apply(log.lastIndex());
        log.observer().committed(header, payload, result);
    }

    /** Applies all committed entries. */
    public void catchUp() {
        for (int next = (int) Math.max(0, index.applied().raftIndex()) + 1; next <= log.lastIndex(); next++) {
            replayNanos =
                    simulation.nanos() - Math.max(openedNanos, log.entry(next).commitNanos());
            var _ = apply(next);
        }
        replayNanos = 0;
    }

    private EntryResult apply(int raftIndex) {
        SimulatedShard.Entry entry = log.entry(raftIndex);
        int bytes = entry.payload().capacity();
        return shard.machine()
                .apply(
                        entry.term(),
                        raftIndex,
                        entry.header().toByteArray(),
                        bytes == 0 ? null : new Extent(raftIndex, 0, bytes),
                        new LogPosition(raftIndex, bytes));
    }
}
