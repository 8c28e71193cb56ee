package io.millrace.replication.reassignment;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.millrace.internal.v1.ImportRequest;
import io.millrace.internal.v1.ImportStep;
import io.millrace.replication.state.EpochStart;
import io.millrace.replication.state.queue.FirstLeases;
import io.millrace.replication.state.reassignment.ReassignmentCommand.Import;
import io.millrace.replication.state.reassignment.ReassignmentPayloads;
import io.millrace.replication.state.row.StateRange;
import io.millrace.replication.state.tier.BlockMessages;
import io.millrace.storage.index.ExtentRow;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** An import under construction. */
final class ImportDraft {
    /** Estimated size of an item without its variable fields. */
    private static final int ITEM_BYTES = 32;

    private static final int MAX_LEASE_BYTES = 1 << 20;

    private final ReassignmentState.Limits limits;
    private final ImportStep.Builder step;
    private final List<ByteBuffer> batches = new ArrayList<>();
    private int batchBytes;
    private long historyBytes;
    private int leaseBytes;
    private long size;
    private int items;

    ImportDraft(ReassignmentState.Limits limits) {
        this.limits = limits;
        this.step = ImportStep.newBuilder().setMaxRows(limits.deletedRows());
    }

    ImportStep.Builder step() {
        return step;
    }

    int batchBytes() {
        return batchBytes;
    }

    long historyBytes() {
        return historyBytes;
    }

    /** Returns how many more bytes the import should get. Its last extent or row may exceed that. */
    long room() {
        return items >= limits.items() ? 0 : limits.bytes() - size;
    }

    ImportStep.Log.Builder addLog(int handle, long logStart, List<EpochStart> epochs) {
        ImportStep.Log.Builder log = step.addLogsBuilder().setHandle(handle).setLogStart(logStart);
        epochs.forEach(epoch ->
                log.addEpochsBuilder().setLeaderEpoch(epoch.leaderEpoch()).setFirstOffset(epoch.firstOffset()));
        size += (1L + epochs.size()) * ITEM_BYTES;
        items++;
        return log;
    }

    /** @param log the one that was added last */
    void addExtent(ImportStep.Log.Builder log, ExtentRow extent, ByteBuffer bytes, boolean isHistory) {
        log.addExtents(describe(extent));
        batches.add(bytes);
        batchBytes += extent.length();
        historyBytes += isHistory ? extent.length() : 0;
        size += ITEM_BYTES + extent.earlier().bytes() + extent.length();
        items++;
    }

    /** Adds an extent whose bytes stay in the object store. */
    void addOffloaded(ImportStep.Log.Builder log, ExtentRow extent) {
        log.addExtents(describe(extent).setLocation(BlockMessages.encode(extent.location())));
        size += 2 * ITEM_BYTES + extent.earlier().bytes();
        items++;
    }

    private static ImportStep.Batches.Builder describe(ExtentRow extent) {
        return ImportStep.Batches.newBuilder()
                .setBaseOffset(extent.baseOffset())
                .setLastOffset(extent.lastOffset())
                .setLength(extent.length())
                .setBatches(extent.batches())
                .setRecords(extent.records())
                .setMaxTimestamp(extent.maxTimestamp())
                .setAppendedMillis(extent.appendedMillis())
                .addAllEarlierAppends(extent.earlier().numbers());
    }

    /** Omits leases that are too large. The target then waits for their end. */
    void addLeases(ImportStep.Log.Builder log, UUID queue, FirstLeases first) {
        ImportStep.Leases leases = ReassignmentPayloads.leases(queue, first);
        if (leases.getSerializedSize() <= MAX_LEASE_BYTES - leaseBytes) {
            log.addLeases(leases);
            leaseBytes += leases.getSerializedSize();
            size += leases.getSerializedSize();
        }
    }

    /** @param value null: the row is deleted */
    void addRow(StateRange range, byte[] key, byte @Nullable [] value) {
        ImportStep.Row.Builder row =
                step.addRowsBuilder().setRange(range.number()).setKey(ByteString.copyFrom(key));
        if (value != null) {
            row.setValue(ByteString.copyFrom(value));
        }
        size += ITEM_BYTES + key.length + row.getValue().size();
        items++;
    }

    ImportRequest.Builder toRequest(ReassignmentState.Attempt attempt, long sequence) {
        byte[] encoded = step.build().toByteArray();
        byte[] payload = Arrays.copyOf(encoded, encoded.length + batchBytes);
        batches.forEach(ByteBuffer.wrap(payload).position(encoded.length)::put);
        return ImportRequest.newBuilder()
                .setShard(attempt.target())
                .setCommand(new Import(attempt.id(), attempt.term(), sequence, encoded.length, batchBytes).toMessage())
                .setPayload(UnsafeByteOperations.unsafeWrap(payload))
                .setChecksum(ReassignmentPayloads.checksum(payload));
    }
}
