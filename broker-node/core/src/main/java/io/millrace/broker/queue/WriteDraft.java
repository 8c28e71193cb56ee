package io.millrace.broker.queue;

import io.millrace.broker.queue.source.WritePipeline;
import io.millrace.broker.queue.state.Job;
import io.millrace.error.Fault;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.replication.state.queue.QueueChange.Cause;
import io.millrace.replication.state.queue.QueueChange.Delayed;
import io.millrace.replication.state.queue.QueueChange.Kind;
import io.millrace.replication.state.queue.QueueChange.Range;
import io.millrace.replication.state.queue.QueueChange.Retired;
import io.millrace.replication.state.queue.QueueChange.Settlement;
import io.millrace.replication.state.queue.QueueResult;
import io.millrace.replication.state.queue.QueueResult.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The changes that are collected for one write of a feed. Each kind is bounded by the size of a command. */
final class WriteDraft {
    private static final int MAX_ITEMS = 500;
    private static final int MAX_SETTLEMENT_BYTES = 48 << 10;

    final List<Request> requests = new ArrayList<>();
    final List<Retired> retired = new ArrayList<>();
    final List<Leasing> leasings = new ArrayList<>();
    final List<Range> holes = new ArrayList<>();
    final List<Delayed> delayed = new ArrayList<>();
    final List<Runnable> afterwards = new ArrayList<>();

    /** A command that is written while nothing else is in flight; the draft then has no other changes. */
    final WritePipeline.@Nullable Command alone;

    private Cause cause = Cause.TIME_OVER;
    private int settlementBytes;
    private int leases;
    private int rows;

    /**
     * Settlements that are answered together.
     *
     * @param isRepeated a refused write is repeated; otherwise the worker gets the fault, and decides
     * @param patienceNanos how long the settlements may wait to share an entry with another write
     * @param then called with the outcomes, in the order of the settlements
     */
    record Request(
            List<Settlement> settlements,
            boolean isRepeated,
            long patienceNanos,
            Consumer<List<Outcome>> then,
            Consumer<Fault> failed) {
        /** Whether a record may become ready again. */
        boolean isReturn() {
            for (Settlement one : settlements) {
                if (one.kind() != Kind.ACK && one.kind() != Kind.EXTEND && one.kind() != Kind.REJECT) {
                    return true;
                }
            }
            return false;
        }
    }

    /** Records that are leased together. */
    record Leasing(List<Job> jobs, Consumer<QueueResult.Leased> then, Runnable failed) {}

    WriteDraft(WritePipeline.@Nullable Command alone) {
        this.alone = alone;
    }

    Cause cause() {
        return cause;
    }

    // Each of these methods returns false if the draft is full. An empty draft takes everything.

    boolean add(Request request) {
        int bytes = new QueueChange.Settle(request.settlements(), 0).sizeInBytes();
        if (!requests.isEmpty() && settlementBytes + bytes > MAX_SETTLEMENT_BYTES) {
            return false;
        }
        settlementBytes += bytes;
        return requests.add(request);
    }

    boolean add(Leasing leasing, int withRows) {
        if (leases > 0 && (leases + leasing.jobs().size() > Dispatcher.MOST || rows + withRows > Dispatcher.MAX_ROWS)) {
            return false;
        }
        leases += leasing.jobs().size();
        rows += withRows;
        return leasings.add(leasing);
    }

    boolean add(Cause why, Retired record) {
        if (retired.isEmpty()) {
            cause = why;
        }
        return cause == why && retired.size() < MAX_ITEMS && retired.add(record);
    }

    boolean add(Range hole) {
        int last = holes.size() - 1;
        if (last >= 0 && holes.get(last).to() == hole.from()) {
            holes.set(last, new Range(holes.get(last).from(), hole.to()));
            return true;
        }
        return holes.size() < MAX_ITEMS && holes.add(hole);
    }

    boolean add(Delayed record) {
        return delayed.size() < MAX_ITEMS && delayed.add(record);
    }
}
