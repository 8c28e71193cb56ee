package io.millrace.mirror.copy;

import io.millrace.mirror.copy.CommittedBatches.Batch;
import io.millrace.mirror.source.EpochEnd;
import io.millrace.mirror.source.MirrorSource.Bounds;
import io.millrace.mirror.source.SourcePartition;
import io.millrace.mirror.source.SourceReader;
import io.millrace.mirror.source.SourceReader.EpochQuery;
import io.millrace.mirror.source.SourceReader.FetchQuery;
import io.millrace.mirror.source.SourceReader.Fetched;
import io.millrace.mirror.source.SourceReader.Reply;
import io.millrace.mirror.source.SourceReader.Target;
import io.millrace.mirror.source.SourceTopic.Leader;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Reads one partition of a source again, within one leader epoch. Calls block. Faults: SOURCE_UNAVAILABLE, also after a
 * change of the leader.
 */
final class SourceLog {
    private static final int MAX_BYTES = 1 << 20;
    private static final Duration WAIT = Duration.ofMillis(500);

    private final SourceReader reader;
    private final PartitionOrigin origin;
    private final Leader leader;
    private final Target target;

    /**
     * All that the source has of some offsets.
     *
     * @param from above the requested offset if the source's log starts there
     * @param to equal to {@code from} if the source returned no batch
     * @param bounds of the source when it responded
     */
    record Range(long from, long to, List<Batch> batches, Bounds bounds) {}

    SourceLog(SourceReader reader, PartitionOrigin origin) {
        this.reader = reader;
        this.origin = origin;
        this.leader = origin.leader(
                reader.await(reader.cluster(List.of(origin.partition().topic()))));
        this.target = origin.target(leader);
    }

    /** Throws unless the source's log continues the local one. */
    void requireSameHistory(MirroredLog.State local) {
        if (leader.epoch() >= 0 && local.logStart() < local.logEnd()) {
            EpochEnd end =
                    value(reply(reader.epochEnds(leader.broker(), List.of(new EpochQuery(target, local.lastEpoch())))));
            String divergence = end.divergence(local.lastEpoch(), local.logEnd());
            if (divergence != null) {
                throw origin.unavailable("The source's log has " + divergence + ".");
            }
        }
    }

    Range read(long offset) {
        Reply<Fetched> reply = reply(
                reader.fetch(leader.broker(), List.of(new FetchQuery(target, offset, MAX_BYTES)), MAX_BYTES, WAIT));
        if (reply instanceof Reply.OutOfRange<Fetched>) {
            Bounds bounds = value(reply(reader.bounds(leader.broker(), List.of(target))));
            long from = Math.max(offset, bounds.logStart());
            return new Range(from, from, List.of(), bounds);
        }
        Fetched fetched = value(reply);
        CommittedBatches read = CommittedBatches.of(fetched, offset, 0, Integer.MAX_VALUE);
        if (read.defect() != null) {
            throw origin.unavailable("Cannot read the source: " + read.defect().reason() + ".");
        }
        List<Batch> batches = read.batches();
        long to = batches.isEmpty()
                ? offset
                : batches.get(batches.size() - 1).header().lastOffset() + 1;
        return new Range(offset, to, batches, fetched.bounds());
    }

    private <T> Reply<T> reply(CompletableFuture<Map<SourcePartition, Reply<T>>> request) {
        return reader.await(request)
                .getOrDefault(origin.partition(), new Reply.Refused<>("The source is throttling the link. Try again."));
    }

    private <T> T value(Reply<T> reply) {
        if (reply instanceof Reply.Value<T> found) {
            return found.value();
        }
        throw origin.unavailable(
                reply instanceof Reply.Refused<T> refused ? refused.reason() : "The source refused the offset.");
    }
}
