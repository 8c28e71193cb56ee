package io.millrace.broker.queue.source;

import io.millrace.broker.coordinator.CoordinatorThread;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.replication.state.queue.QueueResult;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The writes of a feed that are in flight. The result of a command takes effect only when all earlier commands are
 * committed, so a refused command is repeated and holds the later ones back. Used on the queues' thread.
 */
public final class WritePipeline {
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final int MAX_REFUSALS = 100;

    /** How long a committed lease may be held back. It is running meanwhile. */
    private static final long MAX_HOLD_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final FeedLog log;
    private final CoordinatorThread thread;
    private final Runnable onProgress;
    private final Runnable advanceSoon;
    private final CoordinatorThread.Timer repeat;
    private final List<Slot> slots = new ArrayList<>();
    private int writes;

    /** Whether a command was given up, so that no later lease may be delivered. */
    private boolean isBroken;

    /** A change, and the handling of its outcome. */
    public interface Command {
        /** Returns the change. Called for each attempt. */
        QueueChange change();

        void applied(QueueResult result);

        /** The feed has ended. The change may have been written. */
        default void failed(Fault why) {}

        /** The change was not written. Returns whether it is to be repeated; if not, no further call follows. */
        default boolean refused(Fault why) {
            return true;
        }

        /** Returns how long the change may wait to share an entry with another write. */
        default long patienceNanos() {
            return 0;
        }

        /** Whether the result causes deliveries. */
        default boolean delivers() {
            return false;
        }
    }

    private static final class Slot {
        private final Command command;
        private final boolean endsWrite;
        private final List<Runnable> afterwards = new ArrayList<>();
        private @Nullable QueueResult result;
        private @Nullable Fault fault;
        private boolean isDecided;
        private boolean isWatched;
        private int refusals;

        private Slot(Command command, boolean endsWrite) {
            this.command = command;
            this.endsWrite = endsWrite;
        }

        private boolean awaitsRepeat() {
            return !isDecided && fault != null;
        }
    }

    /** @param onProgress called after outcomes have taken effect */
    public WritePipeline(FeedLog log, CoordinatorThread thread, Runnable onProgress) {
        this.log = log;
        this.thread = thread;
        this.onProgress = onProgress;
        this.advanceSoon = thread.coalesced(this::advance); // once for all commands of a log entry
        this.repeat = thread.timer(
                () -> send(slots.stream().filter(Slot::awaitsRepeat).toList()));
    }

    /** Writes commands together. */
    public void write(List<Command> commands) {
        List<Slot> added = new ArrayList<>();
        commands.forEach(command -> added.add(new Slot(command, added.size() == commands.size() - 1)));
        if (!added.isEmpty()) {
            slots.addAll(added);
            writes++;
            send(added);
        }
    }

    /** Runs a task when all commands so far have taken effect, or have failed. */
    public void afterwards(Runnable task) {
        if (slots.isEmpty()) {
            thread.run(task);
        } else {
            slots.get(slots.size() - 1).afterwards.add(task);
        }
    }

    /** Returns the number of writes in flight. */
    public int size() {
        return writes;
    }

    /** Whether a command was refused, and is not committed yet. */
    public boolean isRepeating() {
        for (Slot slot : slots) {
            if (slot.refusals > 0 && !slot.isDecided) {
                return true;
            }
        }
        return false;
    }

    private void send(List<Slot> some) {
        if (log.isClosed()) {
            some.forEach(slot -> decide(slot, log.notReady()));
            return;
        }
        List<FeedLog.Write> all = new ArrayList<>();
        long patienceNanos = Long.MAX_VALUE;
        for (Slot slot : some) {
            patienceNanos = Math.min(patienceNanos, slot.command.patienceNanos());
            slot.fault = null;
            all.add(new FeedLog.Write(
                    slot.command.change(), result -> committed(slot, result), why -> refused(slot, why)));
        }
        log.writeTogether(all, patienceNanos);
    }

    private void committed(Slot slot, QueueResult result) {
        slot.result = result;
        decide(slot, null);
    }

    private void refused(Slot slot, Fault why) {
        if (!slot.command.refused(why)) {
            decide(slot, null);
        } else if (log.isClosed() || why.code().retry() == ErrorCode.Retry.NEVER || ++slot.refusals > MAX_REFUSALS) {
            log.fail(why.message());
            decide(slot, why);
        } else {
            slot.fault = why;
            repeat.schedule(PAUSE_NANOS);
        }
    }

    private void decide(Slot slot, @Nullable Fault fault) {
        slot.fault = fault;
        slot.isDecided = true;
        advanceSoon.run();
    }

    private void advance() {
        for (int i = 0; i < slots.size(); ) {
            Slot slot = slots.get(i);
            if (slot.isDecided && areEarlierWritesCommitted(i)) {
                slots.remove(i);
                writes -= slot.endsWrite ? 1 : 0;
                log.runOrRestart(() -> takeEffect(slot));
                slot.afterwards.forEach(thread::run);
            } else {
                limitHold(slot);
                i++;
            }
        }
        log.runOrRestart(onProgress);
    }

    private static boolean areEarlierWritesCommitted(int position) {
        return position == 0;
    }

    private void takeEffect(Slot slot) {
        if (slot.fault != null) {
            isBroken = true;
            slot.command.failed(slot.fault);
        } else if (isBroken && slot.command.delivers()) {
            slot.command.failed(log.notReady());
        } else if (slot.result != null) {
            slot.command.applied(slot.result);
        }
    }

    private void limitHold(Slot slot) {
        if (slot.result != null && slot.command.delivers() && !slot.isWatched) {
            slot.isWatched = true;
            thread.after(MAX_HOLD_NANOS, () -> {
                if (slots.contains(slot)) {
                    isBroken = true;
                    log.fail("a committed lease has waited too long for an earlier write");
                }
            });
        }
    }

    /** Fails the refused commands, after the log was closed. Those in flight still take effect. */
    public void close() {
        repeat.cancel();
        slots.stream().filter(Slot::awaitsRepeat).forEach(slot -> decide(slot, slot.fault));
    }
}
