package io.millrace.replication.write;

import io.millrace.error.Fault;
import io.millrace.replication.ReplicatedLog;
import io.millrace.replication.ShardConfig;
import io.millrace.replication.apply.PartitionTable;
import io.millrace.replication.state.EntryResult;
import io.millrace.storage.PartitionIndex;
import java.util.List;
import java.util.Objects;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/** Builds entries from the parts of a {@link ShardWriter}, one at a time. A simulation decides the outcome of each. */
public final class SteppedWriter {

    private final WriteQueue queue;
    private final AppliedReads applied;
    private final EntryAssembler assembler;
    private EntryDraft entry = new EntryDraft(0, 0, 0);

    public SteppedWriter(PartitionTable table, PartitionIndex index, LongSupplier nanos) {
        this.queue = new WriteQueue(Long.MAX_VALUE, Integer.MAX_VALUE, nanos);
        this.applied = new AppliedReads(table, index);
        this.assembler = new EntryAssembler(ShardConfig.DEFAULT, applied, applied::rows);
    }

    public AttachedCommands attachments() {
        return assembler.attachments();
    }

    /** Queues a request, or fails it. */
    public void submit(WriteRequest request) {
        Fault refusal = queue.offer(request);
        if (refusal != null) {
            request.fail(refusal);
        }
    }

    public int queued() {
        return queue.size();
    }

    /** Whether a request is queued that no scheduled snapshot holds back. */
    public boolean hasNext() {
        var _ = queue.admitSnapshot();
        return queue.hasNext();
    }

    public void putBack(List<WriteRequest> requests) {
        queue.putBack(requests);
    }

    public List<WriteRequest> takeExpired(long nowNanos) {
        return queue.expired(nowNanos);
    }

    public List<WriteRequest> takeAll() {
        return queue.drain();
    }

    /** Builds the next entry. The previous one must be applied or lost. */
    public ReplicatedLog.Proposal propose(int maxRequests, long term, long timeMicros) {
        WriteQueue taken = new WriteQueue(Long.MAX_VALUE, Integer.MAX_VALUE, () -> 0);
        taken.putBack(Stream.generate(() -> queue.poll(Long.MAX_VALUE))
                .limit(maxRequests)
                .takeWhile(Objects::nonNull)
                .toList());
        var _ = assembler.reset();
        entry = new EntryDraft(term, 0, timeMicros);
        var _ = assembler.fill(entry, taken, null);
        queue.putBack(taken.drain());
        applied.refresh();
        return entry.propose(0);
    }

    public void succeed(EntryResult result) {
        entry.succeed(result);
    }

    /** Ends the entry without a result. Returns the requests that the caller has to repeat or to fail. */
    public List<WriteRequest> abandon(Fault why) {
        entry.failAttached(why);
        return Stream.concat(entry.requests().stream(), entry.undecided().stream())
                .toList();
    }
}
