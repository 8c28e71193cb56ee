package io.millrace.broker.produce;

import io.millrace.broker.access.Caller;
import io.millrace.broker.cluster.FullDisks;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.image.TopicConfig;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.metadata.topic.Topics;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.record.BatchHeader;
import io.millrace.record.BatchValidator;
import io.millrace.record.DecodeLimits;
import io.millrace.record.InvalidBatchException;
import io.millrace.replication.Appended;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.MessageIds;
import io.millrace.replication.state.NewBatch;
import io.millrace.replication.state.PositionMove;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import jdk.jfr.FlightRecorder;
import org.jspecify.annotations.Nullable;

/**
 * Appends record batches for front-ends. It finds the partition, and validates the batch. It sets the timestamp if the
 * topic uses the broker's time, and passes the batch to the shard. No other code before the proposal may change a
 * batch. Thread safe; the order of calls from one thread is kept.
 *
 * @param appended called with the duration of each append in nanoseconds: must not block or throw
 */
public record Appends(
        Partitions partitions,
        Topics topics,
        DiskSpace space,
        FullDisks otherDisks,
        InstantSource wallClock,
        LongSupplier nanos,
        LongConsumer appended) {
    /**
     * A batch as a front-end received it: not verified yet.
     *
     * @param batch from position to limit; the caller does not change it until it is appended or refused
     * @param expectedEnd the required log end of the partition; {@link NewBatch#ANY_END}: any
     * @param anyFirstSequence whether an unknown producer may begin at another sequence than 0, as Kafka allows it
     */
    public record Received(Place place, ByteBuffer batch, long expectedEnd, boolean anyFirstSequence) {
        public Received(Place place, ByteBuffer batch, long expectedEnd) {
            this(place, batch, expectedEnd, false);
        }
    }

    /**
     * Appends one batch, as {@link #append(Received, long)} does.
     *
     * @param topicId null: the topic is found by name
     */
    public CompletableFuture<Appended> append(
            Caller caller,
            @Nullable UUID topicId,
            String topic,
            int partition,
            ByteBuffer batch,
            long expectedEnd,
            long deadlineNanos) {
        try {
            return append(
                    new Received(partitions.placeToWrite(caller, topicId, topic, partition), batch, expectedEnd),
                    deadlineNanos);
        } catch (FaultException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Appends one batch. The future fails with a {@link FaultException}; it never throws. */
    public CompletableFuture<Appended> append(Received received, long deadlineNanos) {
        try {
            ProduceEvent event = FlightRecorder.isInitialized() ? ProduceEvent.begun() : null;
            long begun = nanos.getAsLong();
            int bytes = received.batch().remaining();
            NewBatch checked = checked(received);
            CompletableFuture<Appended> written =
                    withTime(checked.header(), received.place().shard().append(checked, deadlineNanos));
            Runnable recorded = event == null ? () -> {} : () -> event.ended(received.place(), bytes);
            return named(timed(begun, written, recorded), List.of(received.place()));
        } catch (FaultException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Adds the time that the broker gave to the records, where the topic uses the broker's time. */
    private static CompletableFuture<Appended> withTime(BatchHeader header, CompletableFuture<Appended> appended) {
        return header.isLogAppendTime()
                ? appended.thenApply(stored -> stored.duplicate() ? stored : stored.at(header.maxTimestamp()))
                : appended;
    }

    /**
     * Writes batches and positions of one shard atomically. Otherwise as {@link #append(Received, long)}.
     *
     * @param places the partitions of all batches and positions
     */
    CompletableFuture<List<Appended>> writeJointly(
            Shard shard, List<Received> batches, List<PositionMove> moves, List<Place> places, long deadlineNanos) {
        try {
            long begun = nanos.getAsLong();
            List<NewBatch> checked = batches.stream().map(this::checked).toList();
            return named(timed(begun, shard.writeJointly(checked, moves, deadlineNanos), () -> {}), places);
        } catch (FaultException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private <T> CompletableFuture<T> timed(long begunNanos, CompletableFuture<T> written, Runnable onWritten) {
        return written.thenApply(result -> {
            appended.accept(nanos.getAsLong() - begunNanos);
            onWritten.run();
            return result;
        });
    }

    /**
     * Replaces the partition id in a shard's fault by the partition's name, since a shard does not know topic names.
     */
    private static <T> CompletableFuture<T> named(CompletableFuture<T> appended, List<Place> places) {
        return appended.exceptionally(failure -> {
            Fault fault = Waiting.faultOf(failure, places.get(0).resource());
            String resource = places.stream()
                    .filter(place -> fault.resource().equals("partition/" + place.id()))
                    .findFirst()
                    .map(Place::resource)
                    .orElse(fault.resource());
            throw new FaultException(
                    new Fault(fault.code(), fault.message(), resource, fault.effect(), fault.detail()), failure);
        });
    }

    private NewBatch checked(Received received) {
        Place place = received.place();
        ByteBuffer batch = received.batch();
        if (place.topic().isLeftToLeader()) {
            var unused =
                    place.status(); // its fault is retriable, unlike that of the shard for a partition that it lacks
        }
        Fault full = fullElsewhere(place);
        if (full == null) {
            full = space.refusal(place.resource(), batch.remaining());
        }
        if (full != null) {
            throw full.asException();
        }
        TopicConfig config = topics.effectiveConfig(place.topic());
        try {
            BatchHeader header = BatchValidator.verifyProduced(batch, config.maxBatchBytes());
            ByteBuffer stamped = config.timestamps() == TopicConfig.Timestamps.LOG_APPEND_TIME
                    ? stamped(batch)
                    : header.lacksMaxTimestamp() ? withMaxTimestamp(batch) : batch;
            MessageIds ids = config.idWindowMillis() == 0
                    ? null
                    : MessageIds.of(stamped, TimeUnit.MILLISECONDS.toMicros(config.idWindowMillis()));
            return new NewBatch(place.id(), stamped, received.expectedEnd(), ids, received.anyFirstSequence());
        } catch (InvalidBatchException e) {
            throw new FaultException(fault(e, place, config, batch.remaining()), e);
        }
    }

    /**
     * Returns a fault if the disks of too many other replicas are full, though this broker has space. Further appends
     * would fill those disks completely, until their brokers fail.
     */
    private @Nullable Fault fullElsewhere(Place place) {
        ShardEntry shard = partitions.image().shards().get(place.shard().id());
        List<Integer> full = shard == null ? List.of() : otherDisks.blocking(shard.replicas());
        return full.isEmpty()
                ? null
                : Fault.of(
                        ErrorCode.STORAGE_FULL,
                        place.resource(),
                        "The disks of brokers " + full
                                + " are full (storage.disk-reserve), and too few replicas are left"
                                + " for a majority. Reads continue; appends resume when there is space.");
    }

    private ByteBuffer stamped(ByteBuffer batch) {
        ByteBuffer copy = copy(batch);
        BatchHeader.writeLogAppendTime(copy, 0, wallClock.millis());
        return copy;
    }

    /** Some clients, such as sarama before 2025, leave the maximum timestamp out. Searches by time need it. */
    private static ByteBuffer withMaxTimestamp(ByteBuffer batch) {
        ByteBuffer copy = copy(batch);
        BatchHeader.writeMaxTimestamp(copy, 0, DecodeLimits.DEFAULT);
        return copy;
    }

    private static ByteBuffer copy(ByteBuffer batch) {
        return ByteBuffer.allocate(batch.remaining()).put(batch.duplicate()).flip();
    }

    private static Fault fault(InvalidBatchException e, Place place, TopicConfig config, int bytes) {
        return e.code() == ErrorCode.BATCH_TOO_LARGE
                ? Fault.of(
                        e.code(),
                        place.resource(),
                        "The batch has " + bytes + " bytes; the topic allows " + config.maxBatchBytes()
                                + " (max.batch.bytes). Send smaller batches, or raise the topic's limit.",
                        new Fault.LimitHit(TopicConfig.MAX_BATCH_BYTES, config.maxBatchBytes(), bytes))
                : Fault.of(e.code(), place.resource(), String.valueOf(e.getMessage()));
    }
}
