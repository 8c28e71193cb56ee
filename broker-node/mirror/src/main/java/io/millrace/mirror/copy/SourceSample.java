package io.millrace.mirror.copy;

import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.mirror.source.MirrorSource.Bounds;
import io.millrace.mirror.source.SourceCluster;
import io.millrace.mirror.source.SourcePartition;
import io.millrace.mirror.source.SourceReader;
import io.millrace.mirror.source.SourceReader.FetchQuery;
import io.millrace.mirror.source.SourceReader.Fetched;
import io.millrace.mirror.source.SourceReader.Reply;
import io.millrace.mirror.source.SourceReader.Target;
import io.millrace.mirror.source.SourceTopic;
import io.millrace.protocol.Faults;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Fetches records as a link would, to find the topics that it cannot copy. Blocks for a limited time. */
public record SourceSample(SourceReader reader, int maxBatchBytes, LongSupplier nanos) {
    private static final Duration PATIENCE = Duration.ofSeconds(10);
    private static final Duration WAIT = Duration.ofMillis(100);
    private static final int FIRST_BYTES = 64 << 10;
    private static final int FURTHER_BYTES = 1 << 20;

    /**
     * @param problems by topic
     * @param unfinished the number of partitions that were not read as far as requested
     */
    public record Result(Map<String, String> problems, int unfinished) {}

    /**
     * Reads the first batches of each partition. Each has its own request, because a source returns an oversized batch only
     * as the first of a response.
     *
     * @param whole the topics that are then read to their ends
     */
    public Result read(Map<SourcePartition, Bounds> partitions, Set<String> whole) {
        long deadline = nanos.getAsLong() + PATIENCE.toNanos();
        SourceCluster cluster = reader.await(reader.cluster(partitions.keySet().stream()
                .map(SourcePartition::topic)
                .distinct()
                .toList()));
        Deque<Cursor> cursors = partitions.entrySet().stream()
                .sorted(Map.Entry.comparingByKey(Comparator.comparingInt(SourcePartition::number)))
                .map(one -> new Cursor(
                        one.getKey(), one.getValue().logStart(), one.getValue().lastStableOffset(), FIRST_BYTES))
                .collect(Collectors.toCollection(ArrayDeque::new));
        Map<String, String> problems = new HashMap<>();
        while (!cursors.isEmpty() && nanos.getAsLong() - deadline < 0) {
            Cursor cursor = cursors.remove();
            String topic = cursor.partition().topic();
            try {
                Cursor next = step(cluster, cursor, whole.contains(topic));
                if (next != null) {
                    cursors.add(next);
                }
            } catch (FaultException e) {
                problems.put(
                        topic,
                        "the test read of partition " + cursor.partition().number() + " failed: "
                                + e.fault().message());
                cursors.removeIf(other -> other.partition().topic().equals(topic));
            }
        }
        return new Result(problems, cursors.size());
    }

    private record Cursor(SourcePartition partition, long offset, long end, int maxBytes) {
        Cursor at(long next) {
            return new Cursor(partition, next, end, FURTHER_BYTES);
        }
    }

    /** Returns where the partition's next read begins; null: it needs none. */
    private @Nullable Cursor step(SourceCluster cluster, Cursor cursor, boolean isWhole) {
        SourcePartition partition = cursor.partition();
        SourceTopic topic = cluster.topics().get(partition.topic());
        if (topic == null || partition.number() >= topic.partitions()) {
            throw failure("the source no longer shows it");
        }
        SourceTopic.Leader leader = topic.leaders().get(partition.number());
        Target target = new Target(partition, topic.id(), leader.epoch());
        FetchQuery query = new FetchQuery(target, cursor.offset(), cursor.maxBytes());
        Reply<Fetched> reply = reader.await(reader.fetch(
                        leader.broker(),
                        List.of(query),
                        cursor.maxBytes(),
                        cursor.offset() < cursor.end() ? WAIT : Duration.ZERO))
                .get(partition);
        if (reply instanceof Reply.Refused<Fetched> refused) {
            throw failure(refused.reason());
        }
        if (!(reply instanceof Reply.Value<Fetched> found)) {
            // The source is throttling the link, or its log start has risen.
            Reply<Bounds> now = reader.await(reader.bounds(leader.broker(), List.of(target)))
                    .get(partition);
            return now instanceof Reply.Value<Bounds> bounds
                    ? cursor.at(Math.max(cursor.offset(), bounds.value().logStart()))
                    : cursor;
        }
        CommittedBatches read = CommittedBatches.of(found.value(), cursor.offset(), 0, maxBatchBytes)
                .validated();
        if (read.defect() != null) {
            throw failure(read.defect().reason().replaceFirst("^failed: ", ""));
        }
        long next = read.batches().isEmpty()
                ? cursor.offset()
                : read.batches().get(read.batches().size() - 1).header().lastOffset() + 1;
        return next < cursor.end() && (isWhole || read.batches().isEmpty()) ? cursor.at(next) : null;
    }

    private static FaultException failure(String reason) {
        return Faults.failed(ErrorCode.SOURCE_UNAVAILABLE, "", reason);
    }
}
