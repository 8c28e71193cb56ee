package io.millrace.replication.write;

import io.millrace.error.Fault;
import io.millrace.replication.ReplicatedLog;
import io.millrace.replication.ShardConfig;
import io.millrace.replication.apply.PartitionTable;
import io.millrace.replication.state.EntryResult;
import io.millrace.storage.PartitionIndex;
import java.util.List;

/** Builds entries from the parts of a {@link ShardWriter}, one at a time. A simulation decides the outcome of each. */
public final class SteppedWriter {
    private final AppliedReads applied;
    private final EntryAssembler assembler;
    private EntryDraft entry = new EntryDraft(0, 0, 0);

    public SteppedWriter(PartitionTable table, PartitionIndex index) {
        this.applied = new AppliedReads(table, index);
        this.assembler = new EntryAssembler(ShardConfig.DEFAULT, applied, applied::rows);
    }

    public AttachedCommands attachments() {
        return assembler.attachments();
    }

    /** Builds the next entry. The previous one must be applied or lost. */
    public ReplicatedLog.Proposal propose(List<WriteRequest> requests, long term, long timeMicros) {
        WriteQueue queue = new WriteQueue(Long.MAX_VALUE, Integer.MAX_VALUE, () -> 0);
        queue.putBack(requests);
        var unused = assembler.reset();
        entry = new EntryDraft(term, 0, timeMicros);
        if (!assembler.fill(entry, queue, null) || queue.size() > 0) {
            throw new IllegalArgumentException("the requests do not fit into one entry");
        }
        applied.refresh();
        return entry.propose(0);
    }

    public void succeed(EntryResult result) {
        entry.succeed(result);
    }

    /** Ends the entry without a result. Returns the requests that the caller has to repeat or to fail. */
    public List<WriteRequest> abandon(Fault why) {
        entry.failAttached(why);
        return entry.requests();
    }
}
