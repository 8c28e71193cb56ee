package io.millrace.amqp.publish;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.amqp.state.Linger;
import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Grant;
import io.millrace.broker.admission.Lane;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.record.BatchHeader;
import io.millrace.record.BatchReader;
import io.millrace.record.DecodeLimits;
import io.millrace.record.LogRecord;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** The messages of a queue are stored once and in their order, with several batches in flight. */
final class BatchSenderTest {
    private final EmbeddedChannel socket = new EmbeddedChannel();
    private final Partition partition = new Partition();
    private final Admission memory = new Admission(2 << 20, 0, Duration.ZERO);
    private final BatchSender sender = new BatchSender(
            partition,
            Router.standalone(() -> ClusterImage.EMPTY, System::nanoTime).retry(1),
            memory,
            socket.eventLoop(),
            InstantSource.system(),
            () -> partition.nanos);
    private final List<Integer> confirmed = new ArrayList<>();
    private final List<Integer> failed = new ArrayList<>();

    private record Sent(ByteBuffer batch, CompletableFuture<Object> answer) {}

    /** A partition that checks sequence numbers as the broker does. The test decides when a batch arrives. */
    private static final class Partition implements BatchSender.Target {
        private final List<Sent> arriving = new ArrayList<>();
        private final List<Integer> stored = new ArrayList<>();

        /** The first sequence numbers of the last batches. */
        private final List<Integer> known = new ArrayList<>();

        private long nanos;
        private long producers;
        private long producer = -1;
        private int next;
        private boolean checksSchemaIds;

        @Override
        public CompletableFuture<?> append(ByteBuffer batch, long deadlineNanos) {
            Sent sent = new Sent(batch, new CompletableFuture<>());
            arriving.add(sent);
            return sent.answer();
        }

        /** Stores a batch, or detects that it is stored. Returns why not. */
        @Nullable
        Fault store(ByteBuffer batch) {
            BatchHeader header = BatchHeader.read(batch, 0);
            if (header.producerId() != producer) {
                producer = header.producerId();
                next = 0;
                known.clear();
            }
            if (known.contains(header.baseSequence())) {
                return null;
            }
            if (header.baseSequence() != next) {
                return Fault.of(ErrorCode.OUT_OF_ORDER_SEQUENCE, "", "");
            }
            for (LogRecord record : BatchReader.readAll(batch, 0, DecodeLimits.DEFAULT)) {
                stored.add(Integer.parseInt(new String(Objects.requireNonNull(record.value()), UTF_8)));
            }
            known.add(next);
            next += header.recordCount();
            if (known.size() > BatchSender.MAX_IN_FLIGHT) {
                known.removeFirst();
            }
            return null;
        }

        @Override
        public CompletableFuture<Long> newProducer() {
            return CompletableFuture.completedFuture(++producers);
        }

        @Override
        public boolean checksSchemaIds() {
            return checksSchemaIds;
        }

        @Override
        public boolean isRetryable(Fault fault) {
            return fault.code().retry() != ErrorCode.Retry.NEVER;
        }

        @Override
        public void isFull(boolean isFull) {}
    }

    private void publish(int from, int to) {
        IntStream.range(from, to)
                .forEach(number -> sender.add(
                        Integer.toString(number).getBytes(UTF_8),
                        List.of(),
                        fault -> (fault == null ? confirmed : failed).add(number)));
        socket.runPendingTasks();
    }

    private void answer(Sent sent, @Nullable Fault fault) {
        if (fault == null) {
            sent.answer().complete("");
        } else {
            sent.answer().completeExceptionally(fault.asException());
        }
        socket.runPendingTasks();
    }

    private void store(int index) {
        Sent sent = partition.arriving.remove(index);
        answer(sent, partition.store(sent.batch()));
    }

    private void pause() {
        partition.nanos += BatchSender.MAX_LINGER.toNanos();
        socket.advanceTimeBy(1, TimeUnit.SECONDS);
        socket.runScheduledPendingTasks();
        socket.runPendingTasks();
    }

    private static List<Integer> numbers(int to) {
        return IntStream.range(0, to).boxed().toList();
    }

    @Test
    void messagesShareABatchOnlyIfTheirSchemaIdsAreAcceptedOrRefusedTogether() {
        partition.checksSchemaIds = true;
        for (String body : List.of("0000000001aa", "0000000001bb", "0000000002", "7b7d", "")) {
            sender.add(HexFormat.of().parseHex(body), List.of(), fault -> {});
        }
        socket.runPendingTasks();

        assertThat(partition.arriving)
                .map(sent -> BatchHeader.read(sent.batch(), 0).recordCount())
                .containsExactly(2, 1, 2);
    }

    @Test
    void batchesWaitForTheMemoryOfOtherQueues() {
        List<Grant> others = new ArrayList<>();
        while (memory.waiting(Lane.APPEND) == 0) {
            others.add(memory.admit(Caller.BROKER, Lane.APPEND, Admission.SMALL_BYTES, Runnable::run, grant -> {}));
        }
        publish(0, 5);
        publish(5, 10);
        assertThat(partition.arriving).isEmpty();

        others.forEach(Grant::close);
        socket.runPendingTasks();
        store(0);
        store(0);

        assertThat(partition.stored).isEqualTo(numbers(10));
        assertThat(memory.usedBytes(Lane.APPEND)).isZero();
    }

    @Test
    void afterManyConfirmsOneBatchHasAsManyNewMessages() {
        socket.freezeTime();
        publish(0, 20);
        store(0);

        IntStream.range(20, 39).forEach(number -> publish(number, number + 1));
        assertThat(partition.arriving).isEmpty();
        publish(39, 40);

        assertThat(partition.arriving).hasSize(1);
        store(0);
        assertThat(confirmed).isEqualTo(numbers(40));
    }

    @Test
    void aBatchWaitsForTheExpectedMessagesOnlyBriefly() {
        socket.freezeTime();
        publish(0, 20);
        store(0);
        publish(20, 21);

        partition.nanos += BatchSender.MAX_LINGER.toNanos();
        socket.advanceTimeBy(BatchSender.MAX_LINGER.toMillis(), TimeUnit.MILLISECONDS);
        socket.runPendingTasks();
        assertThat(partition.arriving).hasSize(1);
        publish(21, 22);
        assertThat(partition.arriving).as("the next one does not wait").hasSize(2);
    }

    @Test
    void theFirstMessageAfterAPauseDoesNotWait() {
        socket.freezeTime();
        publish(0, 20);
        store(0);

        partition.nanos += Linger.EXPIRY.toNanos();
        publish(20, 21);

        assertThat(partition.arriving).hasSize(1);
    }

    @Test
    void whatArrivesTogetherIsOneBatchAndTheNextOneDoesNotWait() {
        publish(0, 50);
        publish(50, 100);
        assertThat(partition.arriving).hasSize(2);
        for (int number = 100; number < 110; number++) {
            publish(number, number + 1);
        }
        assertThat(partition.arriving).hasSize(BatchSender.MAX_IN_FLIGHT);
        store(0);
        assertThat(confirmed).hasSize(50);
        pause();
        while (!partition.arriving.isEmpty()) {
            store(0);
        }
        assertThat(confirmed).isEqualTo(numbers(110));
        assertThat(partition.stored).isEqualTo(numbers(110));
    }

    @Test
    void aBatchThatCameTooEarlyIsSentAgain() {
        publish(0, 1);
        publish(1, 2);
        store(1);
        store(0);
        assertThat(confirmed).containsExactly(0);
        store(0);
        assertThat(partition.stored).isEqualTo(numbers(2));
    }

    @Test
    void aBatchThatIsRefusedForGoodDoesNotTakeTheNextOneAlong() {
        publish(0, 1);
        publish(1, 2);
        answer(partition.arriving.remove(0), Fault.of(ErrorCode.BATCH_TOO_LARGE, "", ""));
        store(0);
        assertThat(failed).containsExactly(0);
        store(0);
        assertThat(partition.stored).containsExactly(1);
        assertThat(confirmed).containsExactly(1);
    }

    @Test
    void aBatchThatMayBeStoredGetsNoNewNumbersAfterALaterRefusal() {
        publish(0, 1);
        publish(1, 2);
        for (int i = 0; i < 2; i++) {
            Sent sent = partition.arriving.remove(0);
            assertThat(partition.store(sent.batch())).isNull();
            answer(sent, Fault.unknown(ErrorCode.UNKNOWN_OUTCOME, "", ""));
        }
        pause();
        partition.nanos += BatchSender.TIMEOUT.toNanos();
        for (int i = 0; i < 2; i++) {
            answer(partition.arriving.remove(0), Fault.of(ErrorCode.NOT_LEADER, "", ""));
        }

        assertThat(partition.arriving).isEmpty();
        assertThat(failed).containsExactly(0, 1);
    }

    @Test
    void allIsStoredOnceAndInOrderWhateverIsLost() {
        for (int seed = 0; seed < 300; seed++) {
            new BatchSenderTest().losses(seed);
        }
    }

    private void losses(int seed) {
        SplittableRandom random = new SplittableRandom(seed);
        int published = 0;
        for (int step = 0; step < 2_000 && (step < 200 || confirmed.size() + failed.size() < published); step++) {
            int more = step < 200 ? random.nextInt(4) : 0;
            publish(published, published + more);
            published += more;
            if (partition.arriving.isEmpty()) {
                pause();
                continue;
            }
            Sent sent = partition.arriving.remove(random.nextInt(Math.min(2, partition.arriving.size())));
            switch (step < 200 ? random.nextInt(8) : 7) {
                case 0 -> answer(sent, Fault.of(ErrorCode.NOT_LEADER, "", ""));
                case 1 -> answer(sent, Fault.unknown(ErrorCode.UNKNOWN_OUTCOME, "", ""));
                case 2 -> {
                    Fault fault = partition.store(sent.batch());
                    answer(sent, fault != null ? fault : Fault.unknown(ErrorCode.UNKNOWN_OUTCOME, "", ""));
                }
                default -> answer(sent, partition.store(sent.batch()));
            }
        }
        assertThat(failed).as("seed %d", seed).isEmpty();
        assertThat(partition.stored).as("seed %d", seed).isEqualTo(numbers(published));
    }
}
