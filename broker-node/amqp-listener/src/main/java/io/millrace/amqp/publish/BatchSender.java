package io.millrace.amqp.publish;

import io.millrace.amqp.state.Linger;
import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Grant;
import io.millrace.broker.admission.Lane;
import io.millrace.broker.leader.Retry;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.error.Effect;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.record.BatchBuilder;
import io.millrace.record.Compression;
import io.millrace.record.RecordHeader;
import io.millrace.record.SchemaIds;
import io.netty.channel.EventLoop;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Appends the messages of one queue, in their order. A batch has the messages that arrived together, or while
 * {@value #MAX_IN_FLIGHT} batches were in flight. Batches have a producer's number and sequence numbers, so one whose
 * outcome is unknown is sent again and stored once. After a failure no new batch is sent until all of those in flight
 * have an answer; then the failed ones are sent again, in their order. Any thread adds messages; all
 * other state belongs to one event loop.
 *
 * <p>After many confirms, a batch waits briefly for as many messages: see {@link Linger}.
 */
final class BatchSender {
    /** A partition detects the repetition of this number of batches of a producer. */
    static final int MAX_IN_FLIGHT = 5;

    static final Duration TIMEOUT = Duration.ofSeconds(30);

    static final Duration MAX_LINGER = Duration.ofMillis(4);

    private static final int MIN_BURST = 16;

    private static final int MAX_BYTES = 1 << 20;
    private static final int BATCH_OVERHEAD = 1_024;
    private static final long NO_PRODUCER = -1;

    private final Target target;
    private final Retry retry;
    private final Admission memory;
    private final EventLoop loop;
    private final InstantSource clock;
    private final LongSupplier nanos;
    /** The publishers' memory budget limits its length. */
    private final Queue<Waiter> waiting = new LinkedBlockingQueue<>();

    private final AtomicBoolean isPlanned = new AtomicBoolean();

    /**
     * The batches from the oldest one on that is not known to be stored. Later ones that are stored stay here, too: the
     * partition would forget the oldest one if more were stored behind it.
     */
    private final Deque<Batch> inFlight = new ArrayDeque<>();

    /** The next batch, which has its memory and is not sent yet. */
    private @Nullable Batch prepared;

    private final Linger linger = new Linger(MIN_BURST, MAX_LINGER);

    /** Ends the wait for the expected messages; null: no batch waits. */
    private @Nullable Future<?> lingerTimeout;

    private boolean isPreparing;
    private int unanswered;
    private boolean isRepairing;
    private long producer = NO_PRODUCER;
    private int sequence;

    /** The queue's topic, wherever its leader is. */
    interface Target {
        /** Appends a batch. The future fails with a {@link io.millrace.error.FaultException}. */
        CompletableFuture<?> append(ByteBuffer batch, long deadlineNanos);

        /** Returns the number of a new producer. */
        CompletableFuture<Long> newProducer();

        /** Whether the topic refuses a whole batch for one message without a registered schema ID. */
        boolean checksSchemaIds();

        /** Whether a retry makes sense after a fault. */
        boolean isRetryable(Fault fault);

        /** The leader has no disk space for the next messages, or it has some again. */
        void isFull(boolean isFull);
    }

    /** @param bytes its maximum size in a batch */
    private record Waiter(byte[] body, List<RecordHeader> headers, long bytes, Consumer<@Nullable Fault> stored) {
        int schemaId() {
            return SchemaIds.of(body);
        }
    }

    private static final class Batch {
        private final BatchBuilder records;
        private final List<Waiter> waiters;
        private final Grant grant;
        private int sequence;
        private long deadlineNanos;
        private @Nullable Fault fault;
        private boolean isStored;

        /** Whether an attempt had an unknown outcome. A later refusal does not rule out that it was stored. */
        private boolean mayBeStored;

        /** Whether all earlier batches were stored when it was sent last. */
        private boolean wasNext;

        Batch(BatchBuilder records, List<Waiter> waiters, Grant grant) {
            this.records = records;
            this.waiters = waiters;
            this.grant = grant;
        }

        void done(@Nullable Fault why) {
            grant.close();
            waiters.forEach(waiter -> waiter.stored().accept(why));
        }
    }

    BatchSender(Target target, Retry retry, Admission memory, EventLoop loop, InstantSource clock, LongSupplier nanos) {
        this.target = target;
        this.retry = retry;
        this.memory = memory;
        this.loop = loop;
        this.clock = clock;
        this.nanos = nanos;
    }

    /**
     * Adds a message. Any thread.
     *
     * @param stored called once, on the event loop, when a majority of disks has the message, or with the fault
     */
    void add(byte[] body, List<RecordHeader> headers, Consumer<@Nullable Fault> stored) {
        waiting.add(new Waiter(body, headers, BatchBuilder.maxRecordBytes(-1, body.length, headers), stored));
        if (isPlanned.compareAndSet(false, true)) {
            loop.execute(
                    () -> { // after the messages that arrived with this one
                        isPlanned.set(false);
                        next();
                    });
        }
    }

    private void next() {
        while (!isRepairing && inFlight.size() < MAX_IN_FLIGHT) {
            Batch batch = prepared;
            if (batch == null) {
                prepare();
                return;
            }
            prepared = null;
            batch.deadlineNanos = nanos.getAsLong() + TIMEOUT.toNanos();
            inFlight.add(batch);
            if (producer == NO_PRODUCER) {
                isRepairing = true;
                sendAll();
            } else {
                number(batch);
                send(batch);
            }
        }
    }

    /** Builds the next batch once there is memory for it, and continues. */
    private void prepare() {
        if (isPreparing || waiting.isEmpty() || lingers()) {
            return;
        }
        isPreparing = true;
        long bytes = BATCH_OVERHEAD;
        List<Waiter> some = new ArrayList<>();
        boolean separatesSchemas = target.checksSchemaIds();
        while (!waiting.isEmpty()
                && (some.isEmpty() || bytes + waiting.element().bytes() <= MAX_BYTES)) {
            if (separatesSchemas
                    && !some.isEmpty()
                    && some.get(0).schemaId() != waiting.element().schemaId()) {
                break; // An invalid message must not fail those of other publishers.
            }
            Waiter next = waiting.remove();
            bytes += next.bytes();
            some.add(next);
        }
        linger.batched(some.size());
        int capacity = (int) bytes;
        memory.admit(Caller.BROKER, Lane.APPEND, capacity, loop, grant -> {
            BatchBuilder records = new BatchBuilder(capacity);
            long now = clock.millis();
            some.forEach(waiter -> records.append(now, null, waiter.body(), waiter.headers()));
            prepared = new Batch(records, some, grant);
            isPreparing = false;
            next();
        });
    }

    /** Returns whether the next batch waits for more messages. It then continues by itself. */
    private boolean lingers() {
        long remainingNanos = linger.remainingNanos(waiting.size(), nanos.getAsLong());
        if (remainingNanos > 0 && lingerTimeout == null) {
            lingerTimeout = loop.schedule(
                    () -> {
                        lingerTimeout = null;
                        next();
                    },
                    remainingNanos,
                    TimeUnit.NANOSECONDS);
        } else if (remainingNanos == 0 && lingerTimeout != null) {
            lingerTimeout.cancel(false);
            lingerTimeout = null;
        }
        return remainingNanos > 0;
    }

    private void number(Batch batch) {
        batch.sequence = sequence;
        sequence = (sequence + batch.records.recordCount()) & Integer.MAX_VALUE;
    }

    private void send(Batch batch) {
        unanswered++;
        batch.fault = null;
        batch.wasNext = inFlight.peek() == batch;
        var _ = target.append(
                        batch.records.build(Compression.NONE, producer, (short) 0, batch.sequence), batch.deadlineNanos)
                .whenComplete((appended, failure) ->
                        loop.execute(() -> answered(batch, failure == null ? null : Waiting.faultOf(failure, ""))));
    }

    private void answered(Batch batch, @Nullable Fault fault) {
        unanswered--;
        if (fault == null) {
            batch.isStored = true;
            retry.reset();
            linger.responded(batch.waiters.size(), nanos.getAsLong());
            for (Batch first = inFlight.peek(); first != null && first.isStored; first = inFlight.peek()) {
                inFlight.remove();
            }
            target.isFull(false);
            batch.done(null);
        } else {
            batch.fault = fault;
            batch.mayBeStored |= fault.effect() != Effect.NOT_WRITTEN;
            isRepairing = true;
        }
        if (!isRepairing) {
            next();
        } else if (unanswered == 0) {
            repair();
        }
    }

    /** Sends the failed batches again, or fails the oldest one. All batches in flight have an answer. */
    private void repair() {
        Batch first = inFlight.peek();
        Fault fault = first == null ? null : first.fault;
        if (first == null || fault == null) {
            sendAll();
        } else if (fault.code() == ErrorCode.OUT_OF_ORDER_SEQUENCE && !first.wasNext) {
            sendAll(); // it had arrived before an earlier one
        } else if (fault.code() == ErrorCode.SESSION_EXPIRED) {
            producer = NO_PRODUCER;
            sendAll();
        } else if (fault.code() == ErrorCode.STORAGE_FULL) {
            // Publishers are told that they are blocked, and wait for as long as it takes.
            target.isFull(true);
            inFlight.forEach(batch -> batch.deadlineNanos = nanos.getAsLong() + TIMEOUT.toNanos());
            retry.schedule(loop, this::sendAll);
        } else if (target.isRetryable(fault) && first.deadlineNanos - nanos.getAsLong() > 0) {
            retry.schedule(loop, this::sendAll);
        } else {
            fail(first, fault);
        }
    }

    /**
     * Ends a batch with its fault. It may be stored, or not, so its numbers cannot be used again. A later batch that
     * may be stored fails, too: under new numbers it could be stored twice.
     */
    private void fail(Batch first, Fault fault) {
        target.isFull(false);
        producer = NO_PRODUCER;
        for (Batch batch : List.copyOf(inFlight)) {
            Fault own = batch == first ? fault : batch.fault;
            if (!batch.isStored && own != null && (batch == first || batch.mayBeStored)) {
                inFlight.remove(batch);
                batch.done(own);
            }
        }
        sendAll();
    }

    private void sendAll() {
        if (producer == NO_PRODUCER) {
            inFlight.removeIf(batch -> batch.isStored);
        }
        if (producer == NO_PRODUCER && !inFlight.isEmpty()) {
            begin();
            return;
        }
        isRepairing = false;
        inFlight.stream().filter(batch -> !batch.isStored).toList().forEach(this::send);
        next();
    }

    /** Takes a producer's number, and then sends the batches. */
    private void begin() {
        var _ = target.newProducer()
                .whenComplete((id, failure) -> loop.execute(() -> {
                    if (failure == null) {
                        producer = id;
                        sequence = 0;
                        inFlight.forEach(this::number);
                        sendAll();
                    } else {
                        Fault fault = Waiting.faultOf(failure, "");
                        inFlight.forEach(batch -> batch.fault = fault);
                        repair();
                    }
                }));
    }
}
