package io.millrace.broker.share;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.queue.QueueDispatch;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.broker.queue.worker.Reservation;
import io.millrace.broker.queue.worker.Settled;
import io.millrace.broker.queue.worker.Settling;
import io.millrace.broker.queue.worker.WorkerListener;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.record.LogRecord;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.replication.state.queue.QueueChange.Kind;
import io.millrace.replication.state.queue.QueueChange.Settlement;
import io.millrace.replication.state.queue.QueueCommands;
import io.millrace.replication.state.queue.QueueRecord;
import io.millrace.replication.state.queue.QueueRecord.State;
import io.millrace.replication.state.queue.QueueResult;
import io.millrace.replication.state.queue.QueueRows;
import io.millrace.replication.state.queue.RecordFacts;
import io.millrace.storage.index.MemoryRows;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Delivers from the real rows of queues in random steps, and checks each settlement that takes effect. */
final class ModelLeader {
    static final long LEASE_NANOS = 100;
    static final int RECORDS = 12;
    static final int MAX_FAILURES = 3;

    final Deque<Runnable> calls = new ArrayDeque<>();
    final List<Message> messages = new ArrayList<>();
    final List<Worker> workers = new ArrayList<>();
    final Set<Reservation> memory = new HashSet<>();
    long now;
    boolean failsWrites = true;

    /** Counts the events after which a valid acknowledgement may fail. */
    int faults;

    private final MemoryRows rows = new MemoryRows();
    private final Random random;

    static final class Message {
        final PartitionId partition;
        final long offset;
        final Set<Kind> requested = EnumSet.noneOf(Kind.class);
        State state = State.READY;
        int attempt;
        int failures;

        @Nullable
        Object holder;

        long endNanos;

        /** Whether the current lease has reached its consumer. */
        boolean isReceived;

        /** Whether a settlement of the current lease was refused. */
        boolean isStranded;

        Message(PartitionId partition, long offset) {
            this.partition = partition;
            this.offset = offset;
        }
    }

    ModelLeader(List<PartitionId> partitions, Random random) {
        this.random = random;
        for (PartitionId partition : partitions) {
            apply(partition, new QueueChange.Attach(true));
            IntStream.range(0, RECORDS).forEach(offset -> messages.add(new Message(partition, offset)));
        }
    }

    private QueueResult apply(PartitionId partition, QueueChange change) {
        return QueueCommands.apply(partition.number(), partition.topic(), change, 0, RECORDS, now + 1, rows);
    }

    Message message(PartitionId partition, long offset) {
        return messages.stream()
                .filter(one -> one.offset == offset && one.partition.equals(partition))
                .findAny()
                .orElseThrow();
    }

    /** Moves the clock, and ends overdue leases. A new leader counts no failure for them. */
    void advance(long nanos) {
        now += nanos;
        faults++;
        Kind kind = random.nextBoolean() ? Kind.EXPIRE : Kind.LOSE;
        for (Message one : messages) {
            if (one.state == State.LEASED && one.endNanos <= now) {
                store(one, kind, one.attempt);
            }
        }
    }

    private QueueResult.Verdict store(Message message, Kind kind, int attempt) {
        var settle = new QueueChange.Settle(List.of(Settlement.of(kind, message.offset, attempt)), MAX_FAILURES);
        QueueResult.Outcome outcome = ((QueueResult.Settled) apply(message.partition, settle))
                .outcomes()
                .get(0);
        assertThat(message.state != State.ACKED || outcome.record().state() == State.ACKED)
                .as("an accept is final")
                .isTrue();
        message.state = outcome.record().state();
        message.failures = outcome.record().failures();
        return outcome.verdict();
    }

    final class Worker implements QueueDispatch.Session {
        private final UUID topic;
        private final Object consumer;
        private final WorkerListener line;
        int credit;

        Worker(UUID topic, Object consumer, WorkerListener line) {
            this.topic = topic;
            this.consumer = consumer;
            this.line = line;
            workers.add(this);
        }

        void deliver() {
            List<Delivery> deliveries = new ArrayList<>();
            for (Message one : messages) {
                if (credit > 0
                        && one.state == State.READY
                        && one.partition.topic().equals(topic)
                        && line.takes(one.partition.number())
                        && random.nextBoolean()) {
                    credit--;
                    deliveries.add(lease(one));
                }
            }
            Collections.shuffle(deliveries, random);
            if (!deliveries.isEmpty()) {
                line.deliver(0, deliveries);
            }
        }

        /** A record that overtakes others gets a row, as one with a priority does. */
        private Delivery lease(Message one) {
            boolean isNext = one.attempt == 0
                    && Objects.requireNonNull(QueueRows.mark(rows, one.partition.number(), topic))
                                    .horizon()
                            == one.offset;
            var change = new QueueChange.Lease(
                    isNext ? one.offset + 1 : 0,
                    List.of(one.offset),
                    List.of(),
                    isNext ? List.of() : List.of(new QueueChange.Delayed(one.offset, 0, RecordFacts.NONE)));
            QueueRecord row =
                    ((QueueResult.Leased) apply(one.partition, change)).again().get(0);
            assertThat(row.attempt()).isEqualTo(++one.attempt);
            one.state = row.state();
            one.holder = consumer;
            one.endNanos = now + LEASE_NANOS;
            one.isReceived = false;
            one.isStranded = false;
            return new Delivery(
                    one.partition.number(),
                    new LogRecord(one.offset, 0, null, null, List.of()),
                    one.attempt,
                    one.failures,
                    "",
                    new Memory());
        }

        @Override
        public void settle(List<Settling> wanted, int more, long bytes, Consumer<List<Settled>> answer) {
            calls.add(() -> {
                boolean fails = failsWrites && random.nextInt(8) == 0;
                boolean isWritten = !fails || random.nextBoolean();
                faults += fails ? 1 : 0;
                answer.accept(
                        wanted.stream().map(one -> write(one, isWritten, fails)).toList());
            });
        }

        private Settled write(Settling wanted, boolean isWritten, boolean fails) {
            assertThat(!wanted.isRun() || (wanted.kind() == Kind.ACK && wanted.attempt() == 1))
                    .as("only first accepts form ranges")
                    .isTrue();
            boolean isExpired = false;
            for (long offset = wanted.offset(); offset < wanted.to(); offset++) {
                Message one = message(new PartitionId(topic, wanted.partition()), offset);
                if (!isWritten) {
                    one.isStranded = true;
                    continue;
                }
                QueueResult.Verdict verdict = store(one, wanted.kind(), wanted.attempt());
                isExpired |= verdict == QueueResult.Verdict.LEASE_EXPIRED;
                if (verdict == QueueResult.Verdict.DONE) {
                    assertThat(one.holder).as("only its holder ends a lease").isSameAs(consumer);
                    assertThat(wanted.kind() != Kind.RELEASE)
                            .as("exactly the received deliveries count")
                            .isEqualTo(one.isReceived);
                    one.endNanos = fails ? one.endNanos : now + LEASE_NANOS;
                }
            }
            return fails || isExpired
                    ? Settled.failed(Fault.of(fails ? ErrorCode.NOT_LEADER : ErrorCode.LEASE_EXPIRED, "", "failed"))
                    : new Settled(null, false, null);
        }

        @Override
        public void credit(int more, long bytes) {
            calls.add(() -> credit += more);
        }

        @Override
        public void drain() {
            calls.add(() -> {
                deliver();
                credit = 0;
                line.drained();
            });
        }

        @Override
        public void left() {
            calls.add(() -> workers.remove(this));
        }

        @Override
        public void pinged(long number) {
            throw new AssertionError("only a renewal may extend a lease");
        }

        @Override
        public void pull(int more, long bytes) {
            throw new AssertionError("a session is no listener");
        }

        @Override
        public void cancel() {
            drain();
        }
    }

    private final class Memory implements Reservation {
        Memory() {
            memory.add(this);
        }

        @Override
        public void awaitClient() {}

        @Override
        public void close() {
            memory.remove(this);
        }
    }
}
