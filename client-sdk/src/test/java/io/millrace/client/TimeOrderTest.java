package io.millrace.client;

import static io.millrace.client.FakeCluster.partition;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.millrace.record.BatchBuilder;
import io.millrace.record.Compression;
import io.millrace.testing.AlsoNightly;
import io.millrace.testing.Seeds;
import io.millrace.v1.TopicSplits;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A replay in time order returns the sequence of a simple merge, whatever its memory, batches and interruptions are. */
@Timeout(120)
class TimeOrderTest {
    private static final Duration POLL = Duration.ofSeconds(30);
    private static final Replay ORDERED = Replay.of("t").inTimeOrder();
    private static final ConsumerConfig SMALL = ConsumerConfig.builder()
            .prefetchBytes(64 << 10)
            .fetchBytes(16 << 10)
            .partitionFetchBytes(4 << 10)
            .build();

    private final FakeCluster cluster = new FakeCluster();
    private final Map<Integer, TopicSplits.Split> splits = new HashMap<>();

    private record Seen(int partition, long offset, long timestamp, int valueBytes) {
        static Seen of(ConsumerRecord record) {
            return new Seen(
                    record.partition(),
                    record.offset(),
                    record.timestampMillis(),
                    Objects.requireNonNull(record.value()).length);
        }
    }

    @AfterEach
    void close() throws IOException {
        cluster.close();
    }

    private void append(int partition, Compression compression, int valueBytes, long... times) {
        BatchBuilder batch = new BatchBuilder(1024);
        LongStream.of(times).forEach(time -> batch.append(time, null, new byte[valueBytes]));
        byte[] bytes = ByteString.copyFrom(batch.build(compression)).toByteArray();
        change(
                partition,
                log -> log.append(bytes, cluster.state.leader("t", partition).epoch()));
    }

    private void append(int partition, long... times) {
        append(partition, Compression.NONE, 10, times);
    }

    private void change(int partition, java.util.function.Consumer<FakePartition> action) {
        cluster.brokers.get(0).with("t", partition, action);
    }

    /** The oracle: always takes the oldest of the first records, except those of partitions that wait for a parent. */
    private List<Seen> merged(LongPredicate includesTime) {
        List<Deque<Seen>> logs = IntStream.range(0, cluster.partitions())
                .<Deque<Seen>>mapToObj(partition -> new ArrayDeque<>(cluster.records(partition).stream()
                        .filter(each -> includesTime.test(each.timestamp()))
                        .map(each -> new Seen(
                                partition,
                                each.offset(),
                                each.timestamp(),
                                Objects.requireNonNull(each.value()).length))
                        .toList()))
                .toList();
        List<Seen> merged = new ArrayList<>();
        while (logs.stream().anyMatch(log -> !log.isEmpty())) {
            merged.add(logs.stream()
                    .filter(log -> !log.isEmpty() && !waits(log.getFirst().partition(), logs))
                    .min(Comparator.comparingLong(
                                    (Deque<Seen> log) -> log.getFirst().timestamp())
                            .thenComparingInt(log -> log.getFirst().partition()))
                    .orElseThrow()
                    .removeFirst());
        }
        return merged;
    }

    private boolean waits(int partition, List<Deque<Seen>> logs) {
        TopicSplits.Split split = splits.get(partition);
        if (split == null) {
            return false;
        }
        Seen next = logs.get(split.getParent()).peekFirst();
        return (next != null && next.offset() < split.getOffset()) || waits(split.getParent(), logs);
    }

    private static List<Seen> rest(Consumer consumer) {
        List<Seen> seen = new ArrayList<>();
        while (!consumer.progress().isCaughtUp()) {
            consumer.poll(POLL).forEach(each -> seen.add(Seen.of(each)));
        }
        return seen;
    }

    private static List<Long> nextTimes(Consumer consumer, int count) {
        List<Long> times = new ArrayList<>();
        while (times.size() < count) {
            consumer.poll(POLL).forEach(each -> times.add(each.timestampMillis()));
        }
        return times;
    }

    /** Some partitions stay empty, timestamps repeat and go backwards, some batches lose their records, and the topic may grow. */
    private void writeRandomly(SplittableRandom random) {
        cluster.create(random.nextInt(1, 13));
        long[] clocks = new long[cluster.partitions() + random.nextInt(6)];
        int disorder = random.nextBoolean() ? 0 : 30;
        for (int batches = random.nextInt(60); batches > 0; batches--) {
            int partition = random.nextInt(cluster.partitions());
            boolean isLarge = random.nextInt(6) == 0;
            long[] times = new long[random.nextInt(1, isLarge ? 4 : 40)];
            for (int i = 0; i < times.length; i++) {
                clocks[partition] += random.nextInt(3);
                times[i] = Math.max(0, clocks[partition] - random.nextInt(disorder + 1));
            }
            append(
                    partition,
                    random.nextInt(3) == 0 ? Compression.GZIP : Compression.NONE,
                    random.nextInt(isLarge ? 40_000 : 300),
                    times);
            switch (random.nextInt(5)) {
                case 0 -> change(partition, log -> log.empty(log.batchCount() - 1));
                case 1 -> cluster.lead(partition, random.nextInt(1, 3));
                default -> {}
            }
            if (cluster.partitions() < clocks.length && random.nextInt(4) == 0) {
                TopicSplits.Split split = cluster.state.split("t", partition);
                splits.put(split.getPartition(), split);
                clocks[split.getPartition()] = Math.max(0, clocks[partition] - disorder);
            }
        }
    }

    @Seeds(60)
    @AlsoNightly
    void returnsTheSameSequenceAcrossRestartsRollbacksAndFailedHandlers(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        writeRandomly(random);
        boolean hasTimes = random.nextInt(4) == 0;
        long from = random.nextInt(40);
        long to = from + random.nextInt(1, 200);
        List<Seen> expected = merged(time -> !hasTimes || (time >= from && time < to));
        MillraceClient client = cluster.connect();
        Consumer consumer = client.newConsumer(random.nextBoolean() ? SMALL : ConsumerConfig.defaults());
        consumer.replay(hasTimes ? ORDERED.from(time(from)).to(time(to)) : ORDERED);
        Bookmark end = consumer.progress().end();
        append(0, 0); // This is after the end.

        List<Seen> seen = new ArrayList<>();
        while (!consumer.progress().isCaughtUp()) {
            Bookmark before = Bookmark.parse(consumer.bookmark().toString());
            switch (random.nextInt(12)) {
                case 0 -> {
                    consumer.poll(POLL, random.nextInt(1, 50));
                    consumer.replay(ORDERED.from(before).to(end));
                }
                case 1 -> {
                    consumer.poll(POLL, random.nextInt(1, 50));
                    consumer.assignment().forEach(each -> consumer.seek(each, before));
                }
                case 2 -> cluster.lead(random.nextInt(cluster.partitions()), random.nextInt(1, 3));
                case 3 -> pollViewsUntilFailure(consumer, random, seen);
                default -> consumer.poll(POLL, random.nextInt(1, 50)).forEach(each -> seen.add(Seen.of(each)));
            }
        }

        assertThat(seen).isEqualTo(expected);
        assertThat(consumer.bookmark().offsets()).isEqualTo(end.offsets());
    }

    private static StartAt time(long millis) {
        return StartAt.time(Instant.ofEpochMilli(millis));
    }

    private static void pollViewsUntilFailure(Consumer consumer, SplittableRandom random, List<Seen> seen) {
        ArithmeticException own = new ArithmeticException("on purpose");
        try {
            consumer.pollViews(POLL, view -> {
                if (random.nextInt(20) == 0) {
                    throw own;
                }
                int bytes = Objects.requireNonNull(view.value()).remaining();
                seen.add(new Seen(view.partition(), view.offset(), view.timestampMillis(), bytes));
                assertThat(Seen.of(view.copy())).isEqualTo(seen.get(seen.size() - 1));
            });
        } catch (ArithmeticException e) {
            assertThat(e).isSameAs(own);
        }
    }

    @Test
    void mergesPartitionsWhoseFirstBatchesAndFirstRecordsExceedTheMemory() {
        cluster.create(200);
        for (int partition = 0; partition < 200; partition++) {
            long first = 199L - partition;
            append(partition, Compression.NONE, 2_000, first, first + 200, first + 400);
        }
        Consumer consumer = cluster.connect().newConsumer(SMALL);

        consumer.replay(ORDERED);

        assertThat(rest(consumer)).isEqualTo(merged(any -> true));
    }

    @Test
    void aCorruptBatchStopsAllPartitionsAfterTheRecordsBeforeIt() {
        cluster.create(3);
        LongStream.of(10, 20, 30, 40).forEach(time -> append(0, time));
        LongStream.of(11, 21, 31, 41).forEach(time -> append(1, time));
        append(2, 12, 22, 32, 42);
        change(0, log -> log.corrupt(2, 3));
        change(1, log -> log.damageBatchOf(2));
        Consumer consumer = cluster.connect().newConsumer();
        consumer.replay(ORDERED);

        assertThat(nextTimes(consumer, 4)).containsExactly(10L, 11L, 12L, 20L);
        assertThatThrownBy(() -> consumer.poll(POLL)).isInstanceOf(CorruptDataException.class);
        assertThatThrownBy(() -> consumer.poll(POLL)).isInstanceOf(CorruptDataException.class);
        consumer.seek(partition(0), 3);
        assertThat(nextTimes(consumer, 1)).containsExactly(21L);
        assertThatThrownBy(() -> consumer.poll(POLL)).isInstanceOf(CorruptDataException.class);
        consumer.seek(partition(1), 3);
        assertThat(rest(consumer)).extracting(Seen::timestamp).containsExactly(22L, 32L, 40L, 41L, 42L);
    }

    @Test
    void waitsForAPartitionWithUnreadRecordsButNotForAnIdleOne() {
        cluster.create(3);
        append(0, 2, 3);
        append(1, 1);
        Consumer consumer = cluster.connect().newConsumer();
        consumer.replay(ORDERED.follow());
        consumer.pause(List.of(partition(1)));

        assertThat(consumer.poll(Duration.ofMillis(200))).isEmpty();
        consumer.resume(List.of(partition(1)));
        assertThat(nextTimes(consumer, 3)).containsExactly(1L, 2L, 3L);
        assertThat(consumer.progress().isCaughtUp()).isTrue();
        append(0, 5);
        assertThat(nextTimes(consumer, 1)).containsExactly(5L);
        append(2, 4);
        assertThat(nextTimes(consumer, 1)).containsExactly(4L);
    }
}
