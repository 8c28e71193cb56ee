package io.millrace.replication.state.command;

import io.millrace.error.ErrorCode;
import io.millrace.internal.v1.ImportResponse;
import io.millrace.internal.v1.ImportStep;
import io.millrace.internal.v1.ReassignedSet;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.CommandResult.Refused;
import io.millrace.replication.state.EpochStart;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand.NewPartition;
import io.millrace.replication.state.queue.FirstLeases;
import io.millrace.replication.state.reassignment.ReassignmentCommand.Import;
import io.millrace.replication.state.reassignment.ReassignmentCommand.Imported;
import io.millrace.replication.state.reassignment.ReassignmentPayloads;
import io.millrace.replication.state.row.EpochRow;
import io.millrace.replication.state.row.FencedRow;
import io.millrace.replication.state.row.PartitionRow;
import io.millrace.replication.state.row.ReassignmentRow;
import io.millrace.replication.state.row.ShardRow;
import io.millrace.replication.state.row.StateRange;
import io.millrace.replication.state.tier.BlockMessages;
import io.millrace.storage.Extent;
import io.millrace.storage.Rows;
import io.millrace.storage.index.AppendTimes;
import io.millrace.storage.index.ExtentRow;
import io.millrace.storage.index.ExtentRows;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Applies one import at the target of a reassignment. It accepts only the next import of the source's leader, or the
 * first one of a later leader, and answers a repetition as before. Used once.
 */
final class ImportApplier {
    private static final Imported APPLIED = new Imported(ImportResponse.getDefaultInstance());
    private static final Imported AGAIN =
            new Imported(ImportResponse.newBuilder().setAgain(true).build());

    private final Import command;
    private final ApplyContext context;
    private final Rows rows;
    private final ImportStep step;
    private final FencedRowDeletion deletion;

    /** Of the next extent in the payload. */
    private int position;

    ImportApplier(Import command, ApplyContext context) {
        this.command = command;
        this.context = context;
        this.rows = context.rows();
        this.step = ReassignmentPayloads.step(
                command, context.reader().apply(context.payload().slice(0, command.stepLength())));
        this.deletion = new FencedRowDeletion(rows, step.getMaxRows());
        this.position = command.stepLength();
    }

    CommandResult apply() {
        context.retainPayload();
        ReassignmentRow state = ReassignmentRow.get(rows);
        if (state.hasEnded(command.id()) || ReassignmentCommands.isBusy(state, command)) {
            return ReassignmentCommands.outdated(command);
        }
        state = state.begun(command.id(), true);
        if (command.term() > state.term()) {
            state = state.expecting(command.term(), 0);
        }
        if (command.term() != state.term()) {
            return ReassignmentCommands.outdated(command);
        }
        if (command.sequence() == state.nextSequence() - 1) {
            return step.hasPrepare() ? prepare() : APPLIED;
        }
        if (command.sequence() != state.nextSequence() || state.isInCutover()) {
            return ReassignmentCommands.outdated(command);
        }
        CommandResult result = step.hasPrepare() ? prepare() : copy();
        if (result instanceof Imported imported) {
            if (!imported.response().getAgain()) {
                state = state.expecting(command.term(), command.sequence() + 1);
                state = step.getCompletes() ? state.in(ReassignmentRow.Phase.CUTOVER) : state;
            }
            ReassignmentRow.put(rows, state.fencing(step.getPrepare().getSlotsList()));
        }
        return result;
    }

    private CommandResult prepare() {
        List<ReassignedSet.Member> members = step.getPrepare().getPartitionsList();
        if (members.stream().anyMatch(member -> PartitionRow.find(rows, ReassignmentPayloads.id(member)) != null)) {
            return invalid("the target shard already has one of the partitions");
        }
        ImportResponse.Builder response = ImportResponse.newBuilder();
        for (ReassignedSet.Member member : members) {
            PartitionId id = ReassignmentPayloads.id(member);
            FencedRow fenced = FencedRow.find(rows, id);
            if (fenced == null) {
                Partition empty = Partition.fresh(new NewPartition(id, 0, 0), ShardRow.takeHandle(rows));
                fenced = new FencedRow(empty, false, member.getReplacements());
                FencedRow.create(rows, fenced);
            } else if (!deletion.state(fenced.partition().handle())) {
                return AGAIN;
            }
            response.addCopiesBuilder()
                    .setHandle(fenced.partition().handle())
                    .setEnd(fenced.partition().logEnd())
                    .setReplacements(fenced.replacements());
        }
        return deletion.slots(step.getPrepare().getSlotsList()) ? new Imported(response.build()) : AGAIN;
    }

    private CommandResult copy() {
        List<FencedRow> copies = new ArrayList<>();
        Map<PartitionId, Map<UUID, FirstLeases>> leases = new HashMap<>();
        for (ImportStep.Log log : step.getLogsList()) {
            FencedRow before = FencedRow.get(rows, log.getHandle());
            if (before == null) {
                return invalid("the import names a partition that was not prepared");
            }
            if (!deletion.extentsBelow(before, log.getLogStart())) {
                return AGAIN;
            }
            FencedRow after = extended(Objects.requireNonNull(FencedRow.get(rows, log.getHandle())), log);
            if (after == null) {
                return invalid("the copy of partition " + before.partition().id() + " differs from its source");
            }
            copies.add(after);
            if (after.isComplete()) {
                leases.put(after.partition().id(), ReassignmentPayloads.leases(log));
            }
        }
        copies.forEach(copy -> FencedRow.put(rows, copy));
        step.getLogsList().forEach(this::store);
        for (ImportStep.Row row : step.getRowsList()) {
            StateRange.of(row.getRange())
                    .write(
                            rows,
                            row.getKey().toByteArray(),
                            row.hasValue() ? row.getValue().toByteArray() : null);
        }
        return new Imported(ImportResponse.getDefaultInstance(), leases);
    }

    /** Returns the row after an import; null if the extents overlap, or do not add up to the source's sums. */
    private static @Nullable FencedRow extended(FencedRow before, ImportStep.Log log) {
        Partition copy = before.partition();
        for (ImportStep.Batches extent : log.getExtentsList()) {
            if (extent.getBaseOffset() < copy.logEnd()) {
                return null;
            }
            copy = copy.extendedTo(extent.getLastOffset() + 1, extent.getRecords(), extent.getLength());
        }
        if (log.getFinalRow().isEmpty()) {
            return new FencedRow(copy, false, before.replacements());
        }
        Partition source =
                PartitionRow.decode(log.getHandle(), log.getFinalRow().toByteArray());
        boolean isEqual =
                source.id().equals(copy.id()) && source.records() == copy.records() && source.bytes() == copy.bytes();
        return isEqual ? new FencedRow(source, true, before.replacements()) : null;
    }

    /** Extents can be verified only with their epochs. Writing those also keeps the extents out of the tail cache. */
    private void store(ImportStep.Log log) {
        EpochRow.deleteAll(rows, log.getHandle());
        for (ImportStep.Epoch epoch : log.getEpochsList()) {
            EpochRow.put(rows, log.getHandle(), new EpochStart(epoch.getLeaderEpoch(), epoch.getFirstOffset()));
        }
        for (ImportStep.Batches extent : log.getExtentsList()) {
            AppendTimes earlier = AppendTimes.of(extent.getEarlierAppendsList());
            ExtentRows.put(rows, row(log.getHandle(), extent).with(earlier), context.raftIndex());
        }
    }

    private ExtentRow row(int handle, ImportStep.Batches extent) {
        if (extent.hasLocation()) {
            return ExtentRow.ofBlock(
                    handle,
                    extent.getBaseOffset(),
                    extent.getLastOffset(),
                    BlockMessages.decode(extent.getLocation()),
                    extent.getLength(),
                    extent.getBatches(),
                    extent.getRecords(),
                    extent.getMaxTimestamp(),
                    extent.getAppendedMillis());
        }
        Extent place = context.payload().slice(position, extent.getLength());
        position += place.length();
        return new ExtentRow(
                handle,
                extent.getBaseOffset(),
                extent.getLastOffset(),
                place.file(),
                place.position(),
                place.length(),
                0,
                extent.getBatches(),
                extent.getRecords(),
                extent.getMaxTimestamp(),
                extent.getAppendedMillis());
    }

    private static Refused invalid(String reason) {
        return new Refused(ErrorCode.INVALID_REQUEST, reason, null);
    }
}
