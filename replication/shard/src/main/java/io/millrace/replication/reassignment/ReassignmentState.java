package io.millrace.replication.reassignment;

import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.ImportRequest;
import io.millrace.internal.v1.ImportResponse;
import io.millrace.internal.v1.ReassignedSet;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand.DropPartitions;
import io.millrace.replication.state.row.ReassignmentRow;
import io.millrace.storage.PartitionIndex;
import io.millrace.storage.StorageException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides the steps of a reassignment on the leader of its source, for one term. It has no clock or thread, and only
 * reads the source: the caller performs each {@link Action}, and reports the result. Used by one thread, except for
 * {@link #progress}.
 *
 * <p>It copies in passes, each of which sends what the previous one has missed. When a pass is short, it fences the
 * source, and sends the rest in a last pass.
 */
public final class ReassignmentState implements AutoCloseable {
    /** A pass may be slow by chance, such as during an election. */
    private static final int MAX_SLOW_PASSES = 3;

    private static final Set<ErrorCode> FINAL_ERRORS =
            Set.of(ErrorCode.FENCED, ErrorCode.INVALID_REQUEST, ErrorCode.CORRUPT);

    /** @param term of the source's leader */
    public record Attempt(long id, long term, int target) {}

    /**
     * @param bytes of one import, which one extent or row may exceed
     * @param items partitions, extents and rows in one import
     * @param deletedRows that the target deletes in one apply
     * @param shortPass the fence follows a pass that is shorter
     * @param longestPass the fence also follows a pass up to this length that is no shorter than the previous one
     * @param longestFence from the fence to the last import
     */
    public record Limits(
            int bytes, int items, int deletedRows, Duration shortPass, Duration longestPass, Duration longestFence) {
        public static final Limits BALANCER = of(Duration.ofSeconds(4), Duration.ofSeconds(5));
        public static final Limits MANUAL = of(Duration.ofSeconds(60), Duration.ofSeconds(60));

        public Limits withImportBytes(int size) {
            return new Limits(size, items, deletedRows, shortPass, longestPass, longestFence);
        }

        private static Limits of(Duration longestPass, Duration longestFence) {
            return new Limits(
                    1 << 20, 2_000, DropPartitions.ROWS_AT_ONCE, Duration.ofMillis(200), longestPass, longestFence);
        }
    }

    /** What the caller must do next. */
    public sealed interface Action {}

    /**
     * Send an import to the target's leader, then call {@link #imported}.
     *
     * @param historyBytes of records that were stored before the attempt began; 0 if the request is repeated
     */
    public record Send(ImportRequest request, long historyBytes) implements Action {}

    /** Fence the source, then call {@link #fenced}. */
    public record Fence(long id, long term, ReassignedSet set) implements Action {}

    /** Commit the reassignment in the metadata. No other action follows. */
    public record Commit(long fenceTerm) implements Action {}

    /** Cancel the reassignment in the metadata. No other action follows. */
    public record Cancel(String reason) implements Action {}

    public enum Step {
        PREPARING,
        COPYING_RECORDS,
        COPYING_STATE,
        FENCING,
        CUTOVER,
        COMMITTING,
        CANCELLING
    }

    /**
     * @param remainingBytes an estimate
     * @param waitsFor why the last action failed; empty if it did not
     */
    public record Progress(Step step, long copiedBytes, long remainingBytes, String waitsFor) {}

    private final Attempt attempt;
    private final List<PartitionId> ids;
    private final List<Integer> slots;
    private final ExportSource source;
    private Limits limits;
    private final List<ExtentExport> partitions = new ArrayList<>();
    private final RowExport rows;

    private Step step = Step.PREPARING;

    /** The action that has not succeeded yet. */
    private @Nullable Action pending;

    private long sequence;

    /** How many partitions are prepared; later, how many have their extents sent in this pass. */
    private int cursor;

    private boolean isPassComplete;
    private long passStartNanos;
    private long previousPassNanos = Long.MAX_VALUE;
    private int slowPasses;
    private long copiedBytes;
    private long remainingBytes;
    private volatile Progress progress = new Progress(Step.PREPARING, 0, 0, "");

    public ReassignmentState(
            Attempt attempt, List<PartitionId> ids, Collection<Integer> slots, ExportSource source, Limits limits) {
        this.attempt = attempt;
        this.ids = List.copyOf(ids);
        this.slots = List.copyOf(slots);
        this.source = source;
        this.limits = limits;
        this.rows = new RowExport(source, partitions, this.slots);
    }

    public long term() {
        return attempt.term();
    }

    public Progress progress() {
        return progress;
    }

    /** Changes the size of the imports that are not built yet. */
    public void setImportBytes(int bytes) {
        limits = limits.withImportBytes(bytes);
    }

    /** Returns the next action, or the previous one again if its success was not reported. */
    public Action next(long nowNanos) {
        if ((step == Step.FENCING || step == Step.CUTOVER)
                && nowNanos - passStartNanos > limits.longestFence().toNanos()) {
            cancel("the cutover took longer than " + limits.longestFence().toSeconds() + " s");
        }
        Action action = pending == null ? decide(nowNanos) : pending;
        pending = action;
        publish(progress.waitsFor());
        if (action instanceof Send send) {
            pending = new Send(send.request(), 0);
            return new Send(
                    send.request().toBuilder()
                            .setTimeMicros(source.timeMicros())
                            .build(),
                    send.historyBytes());
        }
        return action;
    }

    /**
     * Returns whether the caller may report the pending {@link Send} as imported before the target has responded. It must
     * then repeat it until it is applied. The last import of a pass never may, and the target applies that only after all
     * earlier ones, so no fence or commit depends on such a report.
     */
    public boolean mayReportEarly() {
        return step != Step.PREPARING && !isPassComplete;
    }

    /** Reports the target's response to a {@link Send}. */
    public void imported(ImportResponse response) {
        if (pending instanceof Send send && !response.getAgain()) {
            pending = null;
            sequence++;
            copiedBytes += send.request().getCommand().getBatchesLength();
            for (ImportResponse.Copy copy : response.getCopiesList()) {
                remainingBytes += partitions.get(cursor++).prepared(copy);
            }
            if (step == Step.CUTOVER && isPassComplete) {
                step = Step.COMMITTING;
                pending = new Commit(term());
            }
        }
        publish("");
    }

    /** Reports that a {@link Fence} is applied. */
    public void fenced() {
        if (step == Step.FENCING) {
            step = Step.CUTOVER;
            pending = null;
        }
        publish("");
    }

    /** Reports that an action has failed, or that its outcome is unknown. */
    public void failed(Fault fault) {
        if (FINAL_ERRORS.contains(fault.code())) {
            cancel(fault.message());
        }
        publish(fault.message());
    }

    /** Makes {@link Cancel} the next action. It has no effect in the metadata if a commit has preceded it. */
    public void cancel(String reason) {
        if (step != Step.CANCELLING) {
            pending = cancellation(reason);
        }
    }

    private Cancel cancellation(String reason) {
        step = Step.CANCELLING;
        return new Cancel(reason);
    }

    private Action decide(long nowNanos) {
        try {
            if (step != Step.PREPARING) {
                return isPassComplete ? afterPass(nowNanos) : copy();
            }
            if (sequence == 0 || cursor < ids.size()) {
                return prepare();
            }
            beginPass(Step.COPYING_RECORDS, nowNanos);
            return copy();
        } catch (FaultException e) {
            return cancellation(e.fault().message());
        } catch (StorageException e) {
            return cancellation("the source shard cannot be read: " + e.getMessage());
        }
    }

    private Action prepare() {
        try (PartitionIndex.View view = source.view()) {
            if (ReassignmentRow.get(view).id() >= attempt.id()) {
                return cancellation("the leader of the source shard changed during the cutover");
            }
            ids.stream()
                    .skip(cursor)
                    .limit(limits.items())
                    .forEach(id -> partitions.add(new ExtentExport(id, source, view)));
        }
        ImportDraft draft = new ImportDraft(limits);
        draft.step().setPrepare(set(partitions.subList(cursor, partitions.size())));
        return send(draft);
    }

    private ReassignedSet set(List<ExtentExport> members) {
        return ReassignedSet.newBuilder()
                .addAllPartitions(members.stream().map(ExtentExport::member).toList())
                .addAllSlots(slots)
                .build();
    }

    private void beginPass(Step next, long nowNanos) {
        step = next;
        cursor = 0;
        isPassComplete = false;
        passStartNanos = nowNanos;
    }

    private Action copy() {
        boolean isLast = step == Step.CUTOVER;
        OptionalLong fenceTerm = isLast ? OptionalLong.of(term()) : OptionalLong.empty();
        ImportDraft draft = new ImportDraft(limits);
        // Each import takes a new view, since the segment files of an old one may be deleted.
        try (PartitionIndex.View view = source.view()) {
            while (cursor < partitions.size()
                    && draft.room() > 0
                    && partitions.get(cursor).fill(draft, view, fenceTerm)) {
                cursor++;
            }
        }
        remainingBytes = Math.max(0, remainingBytes - draft.historyBytes());
        if (cursor == partitions.size()) {
            step = isLast ? step : Step.COPYING_STATE;
            remainingBytes = 0;
            isPassComplete = rows.fill(draft);
        }
        draft.step().setCompletes(isLast && isPassComplete);
        return send(draft);
    }

    private Action afterPass(long nowNanos) {
        long took = nowNanos - passStartNanos;
        boolean isShorter = took < previousPassNanos;
        previousPassNanos = took;
        if (took < limits.shortPass().toNanos()
                || (!isShorter && took <= limits.longestPass().toNanos())) {
            beginPass(Step.FENCING, nowNanos);
            return new Fence(attempt.id(), term(), set(partitions));
        }
        if (!isShorter && ++slowPasses == MAX_SLOW_PASSES) {
            return cancellation("the copy does not catch up with the writes: a pass still takes "
                    + TimeUnit.NANOSECONDS.toMillis(took) + " ms");
        }
        beginPass(Step.COPYING_RECORDS, nowNanos);
        return copy();
    }

    private Send send(ImportDraft draft) {
        return new Send(
                draft.toRequest(attempt, sequence)
                        .setUrgent(step == Step.CUTOVER)
                        .build(),
                draft.historyBytes());
    }

    private void publish(String waitsFor) {
        progress = new Progress(step, copiedBytes, remainingBytes, waitsFor);
    }

    /** Releases the views of the index. */
    @Override
    public void close() {
        rows.close();
    }
}
