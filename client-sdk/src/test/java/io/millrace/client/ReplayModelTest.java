package io.millrace.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.record.BatchBuilder;
import io.millrace.record.BatchHeader;
import io.millrace.record.Compression;
import io.millrace.record.InvalidBatchException;
import io.millrace.replay.ReplayPlan;
import io.millrace.testing.AlsoNightly;
import io.millrace.testing.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * An application stores records together with their bookmark, and resumes there after crashes. Meanwhile the topic has
 * appends, batches without records, trims, elections, truncations and added partitions, and is created again. The application
 * gets each record of its range once and in order, or a true error. Each replay catches up, and never too early.
 */
@Timeout(120)
class ReplayModelTest {
    private static final Duration SHORT_POLL = Duration.ofMillis(2);

    /** The client takes seconds to report a lost end, and short polls would keep a CPU busy meanwhile. */
    private static final Duration LONG_POLL = Duration.ofSeconds(1);

    @Seeds(60)
    @AlsoNightly
    void storesEachRecordOnceOrReportsTheLoss(long seed) throws IOException {
        try (FakeCluster cluster = new FakeCluster()) {
            Run run = new Run(cluster, new SplittableRandom(seed));
            for (int i = 0; i < 120; i++) {
                run.step();
            }
            run.finish();
        }
    }

    @Seeds(40)
    @AlsoNightly
    void returnsWhatAFilterOfTheTimestampsReturns(long seed) throws IOException {
        try (FakeCluster cluster = new FakeCluster()) {
            TimedRun run = new TimedRun(cluster, new SplittableRandom(seed));
            for (int i = 0; i < 60; i++) {
                run.step();
            }
            run.catchUp();
        }
    }

    @Test
    void aLaterEndTimeDoesNotHideATruncation() throws IOException {
        try (FakeCluster cluster = new FakeCluster();
                Consumer consumer = cluster.connect().newConsumer()) {
            cluster.create(1);
            LongStream.of(10, 11, 12).forEach(time -> append(cluster, 0, time));
            consumer.replay(Replay.of("t").from(time(10)).to(time(20)));
            while (!consumer.progress().isCaughtUp()) {
                consumer.poll(LONG_POLL);
            }
            Bookmark saved = consumer.bookmark();
            cluster.brokers.get(0).with("t", 0, log -> log.truncate(1));
            cluster.lead(0, 2);
            append(cluster, 0, 21, 22, 23);

            consumer.replay(Replay.of("t").from(saved).to(time(30)));

            assertThatThrownBy(() -> consumer.poll(Duration.ofSeconds(30)))
                    .isInstanceOfSatisfying(
                            OffsetOutOfRangeException.class,
                            e -> assertThat(e.lostFrom()).isOne());
            assertThatThrownBy(() -> consumer.seek(new TopicPartition("t", 0), saved))
                    .hasMessageContaining("Replay.from");
        }
    }

    @Test
    void aTruncationEndsAGroupsSubscriptionInsteadOfWaitingForAReset() throws IOException {
        try (FakeCluster cluster = new FakeCluster()) {
            cluster.create(1);
            LongStream.of(10, 11, 12).forEach(time -> append(cluster, 0, time));
            AtomicInteger handled = new AtomicInteger();
            try (Subscription subscription = cluster.connect()
                    .subscribe("t")
                    .group("g")
                    .from(StartAt.start())
                    .handle(record -> handled.incrementAndGet())) {
                await().until(() -> handled.get() == 3);

                synchronized (cluster.state.lock) {
                    cluster.brokers.get(0).with("t", 0, log -> log.truncate(1));
                    cluster.lead(0, 2);
                    append(cluster, 0, 21, 22, 23);
                }

                assertThatThrownBy(() -> subscription.await(Duration.ofSeconds(30)))
                        .isInstanceOfSatisfying(
                                OffsetOutOfRangeException.class,
                                e -> assertThat(e.lostFrom()).isOne());
            }
        }
    }

    private static StartAt time(long millis) {
        return StartAt.time(Instant.ofEpochMilli(millis));
    }

    private static void append(FakeCluster cluster, int partition, long... times) {
        BatchBuilder batch = new BatchBuilder(1024);
        LongStream.of(times).forEach(time -> batch.append(time, null, new byte[100]));
        byte[] bytes = ByteString.copyFrom(batch.build(Compression.NONE)).toByteArray();
        cluster.brokers
                .get(0)
                .with(
                        "t",
                        partition,
                        log -> log.append(
                                bytes, cluster.state.leader("t", partition).epoch()));
    }

    /** A replay between two times of timestamps in any order. It resumes at its bookmark, with the same or another end. */
    private static final class TimedRun {
        private static final int TIMES = 100;

        private final FakeCluster cluster;
        private final SplittableRandom random;
        private final MillraceClient client;
        private final long from;
        private final List<Written> written = new ArrayList<>();
        private final Set<Written> returned = new HashSet<>();

        /** The records whose loss was reported. */
        private final Set<Written> lost = new HashSet<>();

        private List<Written> expected = List.of();
        private long to;
        private Consumer consumer;

        private record Written(int partition, long offset, long timestamp) {}

        TimedRun(FakeCluster cluster, SplittableRandom random) {
            this.cluster = cluster;
            this.random = random;
            this.client = cluster.connect();
            this.consumer = client.newConsumer();
            this.from = random.nextInt(TIMES / 2);
            cluster.create(random.nextInt(1, 3));
            for (int i = 0; i < 6; i++) {
                write(random.nextInt(cluster.partitions()));
            }
            trim(0);
            endAtSomeTime(Replay.of("t").from(time(from)));
        }

        void step() {
            int partition = random.nextInt(cluster.partitions());
            switch (random.nextInt(20)) {
                case 0, 1, 2, 3, 4 -> write(partition);
                case 5 -> trim(partition);
                case 6 -> cluster.lead(partition, random.nextInt(1, 3));
                case 7, 8, 9 -> resume();
                case 10, 11 -> catchUp();
                default -> poll(SHORT_POLL);
            }
        }

        private void write(int partition) {
            long[] times = random.longs(random.nextInt(1, 6), 0, TIMES).toArray();
            for (int i = 0; i < times.length; i++) {
                written.add(new Written(partition, cluster.logEnd(partition) + i, times[i]));
            }
            append(cluster, partition, times);
        }

        private void trim(int partition) {
            long start = cluster.logStart(partition);
            cluster.trim(partition, Math.min(cluster.logEnd(partition), start + random.nextInt(3)));
        }

        private void resume() {
            Replay resumed =
                    Replay.of("t").from(Bookmark.parse(consumer.bookmark().toString()));
            switch (random.nextInt(6)) {
                case 0, 1 -> start(resumed.to(consumer.progress().end()));
                case 2 -> {
                    to = Long.MAX_VALUE;
                    expected = inRange();
                    start(resumed);
                }
                default -> endAtSomeTime(resumed);
            }
        }

        private void endAtSomeTime(Replay replay) {
            to = random.nextLong(from + 1, TIMES + 1);
            expected = inRange();
            start(replay.to(time(to)));
        }

        private List<Written> inRange() {
            return written.stream()
                    .filter(each -> each.timestamp >= from && each.timestamp < to)
                    .toList();
        }

        private void start(Replay replay) {
            consumer.close();
            consumer = client.newConsumer(ConsumerConfig.builder()
                    .maxPollRecords(random.nextInt(1, 6))
                    .maxWait(Duration.ofMillis(20))
                    .build());
            consumer.replay(replay);
        }

        private void poll(Duration timeout) {
            try {
                for (ConsumerRecord each : consumer.poll(timeout)) {
                    Written record = new Written(each.partition(), each.offset(), each.timestampMillis());
                    assertThat(expected).contains(record);
                    assertThat(returned.add(record)).as("%s is new", record).isTrue();
                }
            } catch (OffsetOutOfRangeException e) {
                int partition = e.topicPartition().partition();
                assertThat(e.logStart()).isBetween(1L, cluster.logStart(partition));
                written.stream()
                        .filter(each -> each.partition == partition && each.offset < e.logStart())
                        .forEach(lost::add);
                consumer.seek(e.topicPartition(), e.logStart());
            }
        }

        void catchUp() {
            while (!consumer.progress().isCaughtUp()) {
                poll(LONG_POLL);
            }
            assertThat(expected).allMatch(each -> returned.contains(each) || lost.contains(each));
        }
    }

    /** The oracle of one partition. A record's timestamp is unique, and identifies it. */
    private static final class Log {
        /** The record at each offset, including trimmed ones. */
        private final List<Long> written = new ArrayList<>();

        /** The records of the offsets that the application has passed. */
        private final List<Long> passed = new ArrayList<>();

        /** The records before the end of the replay, when that was chosen. */
        private List<Long> beforeEnd = List.of();

        /** The log start when the first replay began. */
        private long start;

        boolean hasLost(List<Long> records) {
            return records.size() > written.size()
                    || !written.subList(0, records.size()).equals(records);
        }
    }

    private static final class Run {
        private final FakeCluster cluster;
        private final SplittableRandom random;
        private final MillraceClient client;
        private final List<Log> logs = new ArrayList<>();
        private final Set<Long> emptied = new HashSet<>();
        private long records;
        private Consumer consumer;
        private @Nullable String saved;
        private @Nullable Bookmark end;
        private boolean follows;

        Run(FakeCluster cluster, SplittableRandom random) {
            this.cluster = cluster;
            this.random = random;
            this.client = cluster.connect();
            this.consumer = client.newConsumer();
            create();
            restart();
        }

        void step() {
            int partition = random.nextInt(logs.size());
            switch (random.nextInt(40)) {
                case 0, 1, 2, 3, 4, 5, 6, 7, 8, 9 -> append(partition, random.nextInt(4) == 0);
                case 10, 11 -> compact(partition);
                case 12 ->
                    cluster.trim(
                            partition, random.nextLong(cluster.logStart(partition), cluster.logEnd(partition) + 1));
                case 13, 14, 15 -> cluster.lead(partition, random.nextInt(1, 3));
                case 16 -> truncate(partition);
                case 17 -> addPartition();
                case 18 -> createAgain();
                case 19, 20, 21 -> crash();
                case 22, 23 -> catchUp();
                case 24 -> rollBack();
                default -> poll(SHORT_POLL);
            }
        }

        private void change(int partition, java.util.function.Consumer<FakePartition> action) {
            cluster.brokers.get(0).with("t", partition, action);
        }

        private void create() {
            cluster.create(random.nextInt(1, 4));
            logs.clear();
            for (int partition = 0; partition < cluster.partitions(); partition++) {
                logs.add(new Log());
                if (random.nextBoolean()) {
                    append(partition, false);
                }
            }
        }

        private void append(int partition, boolean isAborted) {
            BatchBuilder batch = new BatchBuilder(1024);
            for (int i = random.nextInt(1, 12); i > 0; i--) {
                batch.append(++records, null, new byte[100]);
                logs.get(partition).written.add(records);
            }
            byte[] bytes = ByteString.copyFrom(batch.build(Compression.NONE)).toByteArray();
            change(partition, log -> {
                log.append(bytes, cluster.state.leader("t", partition).epoch());
                if (isAborted) {
                    empty(partition, log, log.batchCount() - 1);
                }
            });
        }

        private void empty(int partition, FakePartition log, int index) {
            BatchHeader batch = log.headers().get(index);
            emptied.addAll(logs.get(partition).written.subList((int) batch.baseOffset(), (int) batch.lastOffset() + 1));
            log.empty(index);
        }

        private void compact(int partition) {
            change(partition, log -> {
                if (log.batchCount() > 0) {
                    empty(partition, log, random.nextInt(log.batchCount()));
                }
            });
        }

        private void addPartition() {
            if (logs.size() < 5) {
                cluster.state.addPartition("t");
                logs.add(new Log());
            }
        }

        /** The application is down meanwhile, so that it has no prefetched records of the lost log. */
        private void truncate(int partition) {
            consumer.close();
            List<Long> written = logs.get(partition).written;
            change(partition, log -> {
                if (log.batchCount() > 1) {
                    long offset = log.headers()
                            .get(random.nextInt(1, log.batchCount()))
                            .baseOffset();
                    log.truncate(offset);
                    written.subList((int) offset, written.size()).clear();
                }
            });
            cluster.lead(partition, random.nextInt(1, 3));
            for (int i = random.nextInt(4); i > 0; i--) {
                append(partition, false);
            }
            restart();
            catchUp();
        }

        private void createAgain() {
            if (saved != null && random.nextBoolean()) {
                create();
                end = null;
                assertThatThrownBy(this::restart)
                        .isInstanceOfSatisfying(
                                InvalidRequestException.class,
                                e -> assertThat(e.code()).isEqualTo(ErrorCode.UNKNOWN_TOPIC));
                saved = null;
                restart();
            }
        }

        /** The records of the last poll are not stored. */
        private void crash() {
            pollAndForget();
            if (random.nextBoolean()) {
                end = null;
            }
            restart();
        }

        /** The application's transaction fails, and it seeks back to its bookmark. */
        private void rollBack() {
            Bookmark before = consumer.bookmark();
            pollAndForget();
            consumer.assignment().forEach(each -> consumer.seek(each, before));
        }

        private void pollAndForget() {
            Throwable failure = catchThrowable(() -> consumer.poll(SHORT_POLL));
            if (failure != null) {
                assertThat(failure).isInstanceOf(OffsetOutOfRangeException.class);
            }
        }

        private void restart() {
            consumer.close();
            consumer = client.newConsumer(ConsumerConfig.builder()
                    .maxPollRecords(random.nextInt(1, 20))
                    .maxWait(Duration.ofMillis(20))
                    .prefetchBytes(64 << 10)
                    .fetchBytes(1 << random.nextInt(10, 16))
                    .build());
            Replay replay = saved == null ? Replay.of("t") : Replay.of("t").from(Bookmark.parse(saved));
            if (saved == null) {
                for (int partition = 0; partition < logs.size(); partition++) {
                    logs.get(partition).start = cluster.logStart(partition);
                }
            }
            if (end != null) {
                Replay bounded = replay.to(end);
                Throwable failure = catchThrowable(() -> consumer.replay(bounded));
                if (failure == null) {
                    return;
                }
                assertThat(failure).isInstanceOf(OffsetOutOfRangeException.class);
                assertThat(logs).anyMatch(log -> log.hasLost(log.beforeEnd));
            }
            follows = random.nextInt(3) == 0;
            // A time can cut a batch in two.
            long time = follows || random.nextBoolean() || logs.stream().anyMatch(log -> log.hasLost(log.passed))
                    ? Long.MAX_VALUE
                    : random.nextLong(
                                    logs.stream()
                                            .flatMap(log -> log.passed.stream())
                                            .max(Long::compare)
                                            .orElse(0L),
                                    records + 1)
                            + 1;
            consumer.replay(
                    follows
                            ? replay.follow()
                            : time == Long.MAX_VALUE ? replay : replay.to(StartAt.time(Instant.ofEpochMilli(time))));
            for (int partition = 0; partition < logs.size(); partition++) {
                Log log = logs.get(partition);
                change(
                        partition,
                        stored -> log.beforeEnd = List.copyOf(log.written.subList(0, (int) stored.offsetAt(time))));
            }
            end = follows ? null : consumer.progress().end();
        }

        private void poll(Duration timeout) {
            try {
                for (ConsumerRecord record : random.nextBoolean() ? consumer.poll(timeout) : pollViews(timeout)) {
                    Log log = logs.get(record.partition());
                    pass(record.partition(), record.offset());
                    log.passed.add(record.timestampMillis());
                    assertThat(log.hasLost(log.passed))
                            .as("a record follows a loss without an error")
                            .isFalse();
                    if (!follows) {
                        assertThat(log.beforeEnd).contains(record.timestampMillis());
                    }
                }
                save();
            } catch (OffsetOutOfRangeException e) {
                save();
                recover(e);
            }
        }

        /** The handler sometimes throws, also exceptions of the types that the client uses. Its record must then come again. */
        private List<ConsumerRecord> pollViews(Duration timeout) {
            List<ConsumerRecord> copies = new ArrayList<>();
            List<RecordView> views = new ArrayList<>();
            RuntimeException own = random.nextBoolean()
                    ? new InvalidBatchException(ErrorCode.INVALID_BATCH, "a batch inside the value")
                    : Fault.of(ErrorCode.CORRUPT, "", "a fault of the handler").asException();
            try {
                int count = consumer.pollViews(timeout, view -> {
                    if (random.nextInt(10) == 0) {
                        consumer.assign(List.of());
                    } else if (random.nextInt(20) == 0) {
                        consumer.close();
                    } else if (random.nextInt(10) == 0) {
                        throw own;
                    }
                    assertThat(view.value())
                            .isEqualTo(ByteBuffer.wrap(view.copy().value()))
                            .matches(ByteBuffer::isReadOnly);
                    copies.add(view.copy());
                    views.add(view);
                });
                assertThat(copies).hasSize(count);
            } catch (IllegalStateException e) {
                assertThat(e).hasMessageContaining("must not call its consumer");
            } catch (InvalidBatchException | FaultException e) {
                assertThat(e).isSameAs(own);
            }
            views.stream()
                    .findFirst()
                    .ifPresent(view -> assertThatThrownBy(view::value).hasMessageContaining("expired"));
            return copies;
        }

        private void save() {
            Bookmark bookmark = consumer.bookmark();
            saved = bookmark.toString();
            bookmark.offsets().forEach(this::pass);
        }

        /** Checks that the application may move to this offset without a record. */
        private void pass(int partition, long offset) {
            Log log = logs.get(partition);
            assertThat(offset)
                    .as("the next offset of partition %d", partition)
                    .isGreaterThanOrEqualTo(log.passed.size());
            for (int skipped = log.passed.size(); skipped < offset; skipped++) {
                long record = log.written.get(skipped);
                assertThat(emptied.contains(record)
                                || skipped < log.start
                                || (consumer.progress().warnings().contains(ReplayPlan.START_HAS_RISEN)
                                        && skipped < cluster.logStart(partition)))
                        .as("offset %d of partition %d may be skipped", skipped, partition)
                        .isTrue();
                log.passed.add(record);
            }
        }

        private void recover(OffsetOutOfRangeException error) {
            TopicPartition partition = error.topicPartition();
            Log log = logs.get(partition.partition());
            if (error.logStart() < 0) {
                assertThat(log.hasLost(log.beforeEnd)).as("%s is true", error).isTrue();
                end = null;
                restart();
                return;
            }
            if (log.hasLost(log.passed)) {
                log.passed.subList((int) error.lostFrom(), log.passed.size()).clear();
                assertThat(log.hasLost(log.passed))
                        .as("%s omits lost records", error)
                        .isFalse();
                int epoch = storedEpoch(partition);
                consumer.seek(partition, error.lostFrom());
                assertThat(storedEpoch(partition))
                        .as("the epoch that detects the next truncation")
                        .isEqualTo(epoch);
            } else {
                assertThat((long) log.passed.size())
                        .as("%s is true", error)
                        .isLessThan(cluster.logStart(partition.partition()));
                consumer.seek(partition, error.logStart());
                log.passed.addAll(log.written.subList(log.passed.size(), (int) consumer.position(partition)));
            }
            save();
        }

        private int storedEpoch(TopicPartition partition) {
            return consumer.bookmark()
                    .message
                    .getMarksOrThrow(partition.partition())
                    .getLastEpoch();
        }

        private void catchUp() {
            long deadline = System.nanoTime() + Duration.ofSeconds(30).toNanos();
            while (!consumer.progress().isCaughtUp()) {
                assertThat(deadline - System.nanoTime())
                        .as("the time left to catch up")
                        .isPositive();
                poll(LONG_POLL);
            }
            save();
            assertThat(consumer.progress().done()).isEqualTo(consumer.progress().total());
            assertThat(logs).allSatisfy(log -> {
                assertThat(log.passed).hasSizeGreaterThanOrEqualTo(log.beforeEnd.size());
                assertThat(log.hasLost(log.passed))
                        .as("caught up behind a truncation")
                        .isFalse();
            });
        }

        void finish() {
            catchUp();
            end = null;
            restart();
            catchUp();
        }
    }
}
