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
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads one partition of a source again, within one leader epoch. Calls block. Faults: SOURCE_UNAVAILABLE, also after a
 * change of the leader.
 */
final class SourceLog {
    /** Kafka returns nothing if a response would exceed the quota, so fetches begin with this size and then grow. */
    private static final int MIN_BYTES = 32 << 10;

    private static final int MAX_BYTES = 1 << 20;
    private static final Duration WAIT = Duration.ofMillis(500);

    private final SourceReader reader;
    private final PartitionOrigin origin;
    private final Leader leader;
    private final Target target;
    private int fetchBytes = MIN_BYTES;
    private boolean hasResponded;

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

    /** Reads from an offset on, and waits while the source throttles the link. Null: the time ran out meanwhile. */
    @Nullable
    Range read(long offset, BooleanSupplier isTimeUp) {
        do {
            var request = reader.fetch(
                    leader.broker(), List.of(new FetchQuery(target, offset, fetchBytes)), fetchBytes, WAIT);
            // The reader holds a request back for the throttle time of the previous response.
            while (hasResponded && !request.isDone() && !Thread.currentThread().isInterrupted()) {
                if (isTimeUp.getAsBoolean()) {
                    return null;
                }
                reader.poll(WAIT);
            }
            Reply<Fetched> reply = reader.await(request).get(origin.partition());
            hasResponded = true;
            fetchBytes = reply == null ? MIN_BYTES : Math.min(MAX_BYTES, 4 * fetchBytes);
            if (reply != null) {
                return range(offset, reply);
            }
        } while (!isTimeUp.getAsBoolean());
        return null;
    }

    private Range range(long offset, Reply<Fetched> reply) {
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
                .getOrDefault(
                        origin.partition(),
                        new Reply.Refused<>("The source's response lacks the partition. Try again."));
    }

    private <T> T value(Reply<T> reply) {
        if (reply instanceof Reply.Value<T> found) {
            return found.value();
        }
        throw origin.unavailable(
                reply instanceof Reply.Refused<T> refused ? refused.reason() : "The source refused the offset.");
    }
}
