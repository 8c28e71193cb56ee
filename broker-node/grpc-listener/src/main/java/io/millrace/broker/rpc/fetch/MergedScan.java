package io.millrace.broker.rpc.fetch;

import io.millrace.broker.buffer.ConnectionBuffers;
import io.millrace.error.ErrorCode;
import io.millrace.protocol.Faults;
import io.millrace.record.BatchReader;
import io.millrace.v1.PartitionRange;
import io.millrace.v1.SubscribeResponse;
import io.millrace.v1.SubscribedRecord;
import io.millrace.v1.UnparsedRecords;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Returns the newest or the oldest matches first. It always continues with the partition whose next match can come first, and
 * either returns that match or reads another window. The order across partitions is exact if the timestamps of each partition
 * increase.
 */
final class MergedScan implements SearchScan, RecordMessages.Selection {
    /** The partitions share this memory for their matches. The one that was read last may exceed it by one match. */
    private static final int HELD_BYTES = 1 << 20;

    private static final int MIN_READ_BYTES = 16 << 10;

    /** A read has no end offset, so its size is estimated from the number of offsets. */
    private static final int USUAL_RECORD_BYTES = 256;

    private final SearchSelection selection;
    private final RecordMessages messages;
    private final ConnectionBuffers.Hold memory;
    private final List<MergedPartition> partitions;

    /** The unfinished partitions, except that of the open window. */
    private final PriorityQueue<MergedPartition> waiting;

    /** The selection's count of unparsed records at each match of the message that is being built, by offset. */
    private final Map<Long, Long> unparsedAtMatch = new HashMap<>();

    private @Nullable MergedPartition lastRead;
    private @Nullable SubscribedPartition window;
    private long unparsedAtLastMatch;
    private long matchesLeft;
    private long heldBytes;

    MergedScan(
            SearchPlan plan,
            boolean isNewestFirst,
            SearchSelection selection,
            long limit,
            ConnectionBuffers.Hold memory) {
        this.selection = selection;
        this.memory = memory;
        this.matchesLeft = limit;
        long maxBytes = HELD_BYTES / Math.max(1, plan.partitions().size());
        LongConsumer onResize = change -> heldBytes += change;
        this.partitions = plan.partitions().stream()
                .<MergedPartition>map(range -> isNewestFirst
                        ? new BackwardPartition(range, maxBytes, onResize)
                        : new ForwardPartition(range, maxBytes, onResize))
                .toList();
        Comparator<MergedPartition> byTime = Comparator.comparingLong(MergedPartition::nextMillis);
        this.waiting = new PriorityQueue<>(
                (isNewestFirst ? byTime.reversed() : byTime).thenComparingInt(MergedPartition::number));
        this.messages = new RecordMessages(plan.topic().name(), this, Long.MAX_VALUE);
        waiting.addAll(partitions);
    }

    @Override
    public RecordMessages messages() {
        return messages;
    }

    @Override
    public List<SubscribedPartition> nextPartitions() {
        if (lastRead != null) {
            lastRead.trim(0);
        }
        lastRead = waiting.remove();
        window = lastRead.openWindow();
        return List.of(window);
    }

    @Override
    public int readBytes() {
        long offsets = window == null ? 0 : window.end() - window.next();
        return Math.max(MIN_READ_BYTES, USUAL_RECORD_BYTES * (int) Math.min(offsets, READ_BYTES / USUAL_RECORD_BYTES));
    }

    @Override
    public boolean matches(BatchReader record) {
        Objects.requireNonNull(lastRead).scanned(record.timestamp(), record.recordBytes());
        return selection.matches(record);
    }

    @Override
    public void addContent(BatchReader record, SubscribedRecord.Builder wire) {
        selection.addContent(record, wire);
        unparsedAtMatch.put(record.offset(), selection.unparsed().getCount());
    }

    @Override
    public List<SubscribedRecord> nextMatches(LongPredicate mayHold) {
        if (window != null) {
            scan(Objects.requireNonNull(lastRead), window, mayHold);
        }
        List<SubscribedRecord> found = window == null ? takeNext() : List.of();
        memory.progress();
        if (!memory.tryResize(heldBytes)) {
            throw Faults.failed(
                    ErrorCode.OVERLOADED, "", "The broker has no memory for the matches of this search. Try again.");
        }
        return found;
    }

    private void scan(MergedPartition partition, SubscribedPartition offsets, LongPredicate mayHold) {
        for (SubscribeResponse found = messages.next(mayHold); found != null; found = messages.next(mayHold)) {
            for (SubscribedRecord record : found.getRecordsList()) {
                long total = Objects.requireNonNull(unparsedAtMatch.remove(record.getOffset()));
                partition.add(new MergedPartition.Match(record, unparsedSinceLastMatch(total)));
            }
        }
        boolean isBetweenReads = !messages.hasBatches() && messages.missingBytes() == 0;
        if (offsets.isDone() || (isBetweenReads && partition.isWindowTooLarge(offsets.next()))) {
            window = null;
            partition.closeWindow(
                    offsets.next(), unparsedSinceLastMatch(selection.unparsed().getCount()));
            offsets.stop();
            enqueue(partition);
        }
    }

    private long unparsedSinceLastMatch(long total) {
        long count = total - unparsedAtLastMatch;
        unparsedAtLastMatch = total;
        return count;
    }

    private List<SubscribedRecord> takeNext() {
        List<SubscribedRecord> found = new ArrayList<>();
        long bytes = 0;
        while (!isFull()
                && bytes < RecordMessages.MESSAGE_BYTES
                && !waiting.isEmpty()
                && waiting.element().hasMatch()) {
            MergedPartition partition = waiting.remove();
            SubscribedRecord match = partition.takeMatch();
            found.add(match);
            bytes += new MergedPartition.Match(match, 0).bytes();
            matchesLeft--;
            enqueue(partition);
        }
        return found;
    }

    private void enqueue(MergedPartition partition) {
        if (partition.remainingOffsets() > 0) {
            waiting.add(partition);
        }
    }

    @Override
    public boolean isComplete() {
        return window == null && waiting.isEmpty();
    }

    @Override
    public boolean isFull() {
        return matchesLeft == 0;
    }

    @Override
    public List<PartitionRange> remaining() {
        return partitions.stream()
                .filter(one -> one.remainingOffsets() > 0)
                .map(MergedPartition::remaining)
                .toList();
    }

    @Override
    public long position() {
        return -partitions.stream().mapToLong(MergedPartition::remainingOffsets).sum();
    }

    @Override
    public UnparsedRecords unparsed() {
        return selection.unparsed().toBuilder()
                .setCount(
                        partitions.stream().mapToLong(MergedPartition::unparsed).sum())
                .build();
    }
}
