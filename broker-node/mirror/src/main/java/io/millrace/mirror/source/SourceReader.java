package io.millrace.mirror.source;

import io.millrace.broker.metadata.routing.Waiting;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Requests to the brokers of a source that do not block, so that a slow broker delays no other. One thread uses a
 * reader, and {@link #poll} completes the futures on it. Each completes within a limited time, or fails with the faults
 * of {@link MirrorSource}.
 */
public interface SourceReader extends AutoCloseable {
    /** Requests the metadata of topics, without their details. Other requests go to the brokers that it names. */
    CompletableFuture<SourceCluster> cluster(Collection<String> topics);

    /** Requests the ends of epochs from the leader of their partitions. */
    CompletableFuture<Map<SourcePartition, Reply<EpochEnd>>> epochEnds(int broker, List<EpochQuery> queries);

    /** Requests the offsets of partitions from their leader. */
    CompletableFuture<Map<SourcePartition, Reply<MirrorSource.Bounds>>> bounds(int broker, List<Target> targets);

    /**
     * Reads up to the last stable offset. The response may omit partitions.
     *
     * @param maxBytes of the response; its first batch may be larger
     * @param wait how long the source waits if it has no records
     */
    CompletableFuture<Map<SourcePartition, Reply<Fetched>>> fetch(
            int broker, List<FetchQuery> queries, int maxBytes, Duration wait);

    /** Sends and receives. Returns when something has happened, after the timeout, or after {@link #wakeUp}. */
    void poll(Duration timeout);

    /** Polls until a request of this reader is complete, and returns its result or throws its fault. */
    default <T> T await(CompletableFuture<T> request) {
        while (!request.isDone() && !Thread.currentThread().isInterrupted()) {
            poll(Duration.ofSeconds(1));
        }
        return Waiting.await(request, "", 0, () -> 0);
    }

    /** Ends the current or the next {@link #poll}. Any thread. */
    void wakeUp();

    @Override
    void close();

    /**
     * A partition, and the state that the source must have to respond.
     *
     * @param topicId null: any
     * @param leaderEpoch -1: any
     */
    record Target(SourcePartition partition, @Nullable UUID topicId, int leaderEpoch) {}

    record EpochQuery(Target target, int epoch) {}

    record FetchQuery(Target target, long offset, int maxBytes) {}

    /** The response for one partition. */
    sealed interface Reply<T> {
        record Value<T>(T value) implements Reply<T> {}

        /** The offset of a fetch is outside the log. */
        record OutOfRange<T>() implements Reply<T> {}

        /** The request may succeed later, with new metadata. */
        record Refused<T>(String reason) implements Reply<T> {}
    }

    /**
     * @param batches as they are stored; the last one may be incomplete
     * @param aborted the aborted transactions that overlap the batches
     * @param connection distinguishes the reader's connections to the broker, if the fetch named the topic by its ID.
     *     Responses with the same number are from the same log
     */
    record Fetched(ByteBuffer batches, List<Aborted> aborted, MirrorSource.Bounds bounds, long connection) {
        /** Replaces the connection if the response may be from any topic that has had the name. */
        public static final long BY_NAME = 0;

        public Fetched(ByteBuffer batches, List<Aborted> aborted, MirrorSource.Bounds bounds) {
            this(batches, aborted, bounds, BY_NAME);
        }
    }

    record Aborted(long producerId, long firstOffset) {}
}
