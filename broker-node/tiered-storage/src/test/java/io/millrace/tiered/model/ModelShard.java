package io.millrace.tiered.model;

import static io.millrace.testing.Simulation.MICROS;
import static io.millrace.testing.Simulation.SECONDS;

import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.replication.extent.BlockPendingException;
import io.millrace.replication.extent.BlockSource;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.tier.TieringCommand.CommitBlocks;
import io.millrace.replication.write.SteppedShard;
import io.millrace.replication.write.WriteRequest;
import io.millrace.storage.index.ExtentRow;
import io.millrace.testing.Simulation;
import io.millrace.time.Time;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** A real shard whose writer runs in the simulation, and the clock of its machine. It stays on one broker. */
final class ModelShard {
    final Time time;

    private final ModelCluster cluster;
    private final Simulation simulation;
    private SteppedShard rig;
    private long clockOffsetNanos;
    private long stalledUntilNanos;
    private boolean isWriterAwake;
    private boolean mayReadsFail;
    private long lastIntervalEndNanos;
    private long firstIntervalStartNanos;
    private Runnable afterEntry = () -> {};
    private LongConsumer onSchedule = delayNanos -> {};

    ModelShard(ModelCluster cluster, Function<Time, SteppedShard> open) {
        this.cluster = cluster;
        this.simulation = cluster.world.simulation;
        clockOffsetNanos = simulation.between(1, SECONDS);
        long driftPerMillion = simulation.between(-900, 900);
        time = Time.of(
                simulation::instant,
                () -> clockOffsetNanos + simulation.nanos() + simulation.nanos() * driftPerMillion / 1_000_000);
        rig = open.apply(time);
        start();
    }

    private void start() {
        rig.lead(0);
        rig.afterSubmit(this::submitted);
        rig.afterEntry(() -> afterEntry.run());
        BlockSource blocks = new Blocks();
        shard().blockLoader()
                .readFrom(() ->
                        (mayReadsFail || cluster.broker(id()).uploadThread.isCurrent()) && cluster.world.requestFails()
                                ? BlockSource.NONE
                                : blocks);
    }

    int id() {
        return shard().id();
    }

    SteppedShard rig() {
        return rig;
    }

    Shard shard() {
        return rig.shard;
    }

    void afterEntry(Runnable listener) {
        afterEntry = listener;
    }

    /** Tells a listener the time until the interval of each snapshot. */
    void onSchedule(LongConsumer listener) {
        onSchedule = listener;
    }

    void send(ShardCommand<?> command) {
        var _ = shard().execute(command, 0);
    }

    void elect() {
        rig.elect(simulation.below(3));
        rig.lead(0);
    }

    void restart() {
        rig.elect(simulation.below(3));
        rig = rig.copy(time);
        start();
    }

    void stall(long nanos) {
        stalledUntilNanos = simulation.nanos() + nanos;
    }

    /** Advances the clock by more than a call can take, as after the migration of a virtual machine. */
    void jumpClock() {
        clockOffsetNanos += 10 * SECONDS;
        wakeWriter();
    }

    /** Whether a snapshot may hold back writes now, so that the model must not wait for one. */
    boolean isDelaying() {
        return firstIntervalStartNanos <= time.nanos() && time.nanos() <= lastIntervalEndNanos;
    }

    /** Runs work whose reads of blocks can fail, and repeats it without faults if one does. */
    void withFailingReads(Runnable work) {
        mayReadsFail = true;
        try {
            work.run();
        } catch (FaultException e) {
            simulation.check(e.fault().code() == ErrorCode.SHARD_UNAVAILABLE, Invariant.OUTAGE, e.fault());
            mayReadsFail = false;
            work.run();
        }
        mayReadsFail = false;
    }

    private void submitted(WriteRequest request) {
        wakeWriter();
        if (request instanceof WriteRequest.Scheduled snapshot) {
            long now = time.nanos();
            firstIntervalStartNanos = now > lastIntervalEndNanos
                    ? snapshot.earliestNanos()
                    : Math.min(firstIntervalStartNanos, snapshot.earliestNanos());
            lastIntervalEndNanos = Math.max(lastIntervalEndNanos, snapshot.latestNanos());
            simulation.after((snapshot.latestNanos() - now) * 1_001 / 1_000 + MICROS, this::wakeWriter);
            onSchedule.accept(snapshot.earliestNanos() - now);
        } else if (request instanceof WriteRequest.Command command && command.command() instanceof CommitBlocks) {
            // The uploader waits on the machine's clock, so it must find its result ready.
            cluster.tasks().await(command.future());
        }
    }

    private void wakeWriter() {
        if (!isWriterAwake) {
            isWriterAwake = true;
            simulation.after(
                    Math.max(stalledUntilNanos - simulation.nanos(), simulation.between(1, 200 * MICROS)), this::write);
        }
    }

    private void write() {
        isWriterAwake = false;
        if (simulation.chance(75)) {
            rig.propose();
        }
        if (simulation.chance(75)) {
            rig.apply();
        }
        if (rig.hasWork()) {
            wakeWriter();
        }
    }

    /** Reads the stored packs without a wait. */
    private final class Blocks implements BlockSource {
        @Override
        public ByteBuffer bytes(ExtentRow block) {
            return cluster.bytes(block);
        }

        @Override
        public @Nullable ByteBuffer loaded(ExtentRow block) {
            return null;
        }

        @Override
        public @Nullable BlockPendingException request(ExtentRow block) {
            return null;
        }

        @Override
        public void readAhead(List<ExtentRow> blocks) {}

        @Override
        public void release(ExtentRow block) {}
    }
}
