package io.millrace.broker.rpc.fetch;

import io.millrace.v1.PartitionRange;
import io.millrace.v1.SubscribeResponse;
import io.millrace.v1.SubscribedRecord;
import io.millrace.v1.UnparsedRecords;
import java.util.List;
import java.util.Objects;
import java.util.function.LongPredicate;

/** Scans many partitions at once in offset order, and returns each match as soon as it is found. */
record ForwardScan(SearchPlan plan, SearchSelection selection, RecordMessages messages) implements SearchScan {
    ForwardScan(SearchPlan plan, SearchSelection selection, long limit) {
        this(plan, selection, new RecordMessages(plan.topic().name(), selection, limit));
    }

    @Override
    public int readBytes() {
        return READ_BYTES;
    }

    @Override
    public List<SubscribedRecord> nextMatches(LongPredicate mayHold) {
        for (SubscribeResponse found = messages.next(mayHold); found != null; found = messages.next(mayHold)) {
            if (found.getRecordsCount() > 0) {
                return found.getRecordsList();
            }
        }
        return List.of();
    }

    @Override
    public boolean isComplete() {
        return plan.partitions().stream().allMatch(SubscribedPartition::isDone);
    }

    @Override
    public boolean isFull() {
        return messages.isFull();
    }

    @Override
    public UnparsedRecords unparsed() {
        return selection.unparsed();
    }

    @Override
    public List<SubscribedPartition> nextPartitions() {
        List<SubscribedPartition> open =
                plan.partitions().stream().filter(one -> !one.isDone()).toList();
        if (open.stream().anyMatch(one -> one.end() == Long.MAX_VALUE)) {
            return open;
        }
        return open.stream()
                .filter(one -> Objects.equals(plan.keyPartition(), one.number()))
                .findAny()
                .map(List::of)
                .orElse(open.subList(0, Math.min(open.size(), PartitionSlice.MAX_PARTITIONS)));
    }

    @Override
    public List<PartitionRange> remaining() {
        return plan.partitions().stream()
                .filter(one -> !one.isDone())
                .map(ForwardScan::remaining)
                .toList();
    }

    private static PartitionRange remaining(SubscribedPartition partition) {
        PartitionRange.Builder range =
                PartitionRange.newBuilder().setPartition(partition.number()).setFrom(partition.next());
        return (partition.end() == Long.MAX_VALUE ? range : range.setTo(partition.end())).build();
    }

    @Override
    public long position() {
        return plan.partitions().stream().mapToLong(SubscribedPartition::next).sum();
    }
}
