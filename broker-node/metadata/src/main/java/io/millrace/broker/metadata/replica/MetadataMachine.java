package io.millrace.broker.metadata.replica;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.replication.EntrySequence;
import io.millrace.replication.Leadership;
import io.millrace.replication.ReplicatedMachine;
import io.millrace.storage.AppliedMark;
import io.millrace.storage.Extent;
import io.millrace.storage.LogPosition;
import io.millrace.storage.PartitionIndex;
import io.millrace.storage.Rows;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The metadata shard's state machine. Entries of {@code metadata.proto} change a {@link ClusterImage}. The rows that
 * differ are written in one transaction with the applied mark.
 *
 * <p>The log's apply thread calls {@code apply} and {@code passed}. {@link #image} is safe for any thread, and its
 * version never decreases.
 */
public final class MetadataMachine implements ReplicatedMachine<MetadataMachine.Applied> {
    private final PartitionIndex index;
    private final Events events;
    private volatile ClusterImage image;
    private volatile long timeMicros;

    private final EntrySequence admitted = new EntrySequence();

    /** The outcomes of an entry's commands, in order, and the image after the entry. */
    public record Applied(List<Outcome> outcomes, ClusterImage image) {
        public Applied {
            outcomes = List.copyOf(outcomes);
        }
    }

    /** Receives the events of the machine, on the log's threads. Must not block. */
    public interface Events {
        void changed(ClusterImage image);

        void leadershipChanged(Leadership leadership);
    }

    public MetadataMachine(PartitionIndex index, Events events) {
        this.index = index;
        this.events = events;
        try (PartitionIndex.View view = index.view()) {
            this.image = MetadataRows.read(view);
            this.timeMicros = MetadataRows.readTime(view);
        }
    }

    /** Returns the image that the rows of a metadata shard contain, for an offline inspection. */
    public static ClusterImage image(Rows rows) {
        return MetadataRows.read(rows);
    }

    public ClusterImage image() {
        return image;
    }

    /** Returns the shard time T of the last applied entry; 0: none yet. */
    public long timeMicros() {
        return timeMicros;
    }

    /** Returns the sequence number that the log will admit next in this term. */
    long nextSequence(long term) {
        return Math.max(0, admitted.next(term)); // the log refuses an entry of an old term, whatever its number
    }

    @Override
    public boolean admits(long term, long seq) {
        if (seq < 0 || seq != admitted.next(term)) {
            return false;
        }
        admitted.add(term, seq);
        return true;
    }

    @Override
    public Applied apply(long term, long raftIndex, byte[] body, @Nullable Extent payload, LogPosition logEnd) {
        ClusterImage before = image;
        EntryDecision.Decided decided = EntryDecision.decide(before, body);
        ClusterImage after = decided.image();
        boolean isChanged = after.version() != before.version();
        long nextTimeMicros = Math.max(timeMicros, decided.timeMicros());
        try (PartitionIndex.Transaction transaction = index.begin()) {
            if (isChanged) {
                MetadataRows.write(transaction, before, after);
            }
            MetadataRows.writeTime(transaction, nextTimeMicros);
            transaction.commit(new AppliedMark(term, raftIndex, logEnd));
        }
        timeMicros = nextTimeMicros;
        if (isChanged) {
            image = after;
            events.changed(after);
        }
        return new Applied(decided.outcomes(), after);
    }

    @Override
    public void passed(long term, long raftIndex) {
        AppliedMark mark = index.applied();
        if (raftIndex <= mark.raftIndex()) {
            return;
        }
        try (PartitionIndex.Transaction transaction = index.begin()) {
            transaction.commit(new AppliedMark(term, raftIndex, mark.logEnd()));
        }
    }

    @Override
    public AppliedMark applied() {
        return index.applied();
    }

    /** A change is answered when all brokers show it. */
    @Override
    public boolean isAwaitedOnFollowers() {
        return true;
    }

    /** Metadata entries have no payload. */
    @Override
    public boolean hasPayloads() {
        return false;
    }

    @Override
    public @Nullable Extent payload(long term, long raftIndex) {
        return null;
    }

    @Override
    public void onLeadership(Leadership next) {
        events.leadershipChanged(next);
    }
}
