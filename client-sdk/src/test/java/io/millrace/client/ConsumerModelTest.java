package io.millrace.client;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.error.ErrorCode;
import io.millrace.testing.AlsoNightly;
import io.millrace.testing.Seeds;
import io.millrace.v1.FencedReason;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;

/**
 * Polling members of a group under random appends, trims, elections, added partitions, seeks, commits, fences and crashes.
 * No member misses a record without an error, no error is false, no commit passes a record that was neither processed nor
 * skipped by a seek, and the group reaches the end. Some members commit manually, and their listeners can throw: "assigned"
 * alternates with "revoked" or "lost", and records come only between them.
 */
@Timeout(120)
class ConsumerModelTest {
    private static final int MAX_PARTITIONS = 5;

    @Seeds(60)
    @AlsoNightly
    void noRecordIsMissedAndNoCommitPassesOne(long seed) throws IOException {
        try (FakeCluster cluster = new FakeCluster()) {
            Run run = new Run(cluster, new SplittableRandom(seed));
            for (int i = 0; i < 80; i++) {
                run.step();
            }
            run.finish();
        }
    }

    private static final class ListenerException extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    private static final class Member implements AssignmentListener {
        private final Consumer consumer;
        private final Set<TopicPartition> owned = new HashSet<>();

        /** The number of further calls of the listener that throw. */
        private int failures;

        /** The records of the last poll, which count as processed at the next poll or commit. */
        private final List<ConsumerRecord> returned = new ArrayList<>();

        Member(Consumer consumer) {
            this.consumer = consumer;
        }

        private void mayFail() {
            if (failures > 0) {
                failures--;
                throw new ListenerException();
            }
        }

        @Override
        public void assigned(Map<TopicPartition, ClaimedPosition> partitions) {
            assertThat(owned).doesNotContainAnyElementsOf(partitions.keySet());
            partitions.forEach((partition, claim) ->
                    assertThat(consumer.ownerEpoch(partition)).isEqualTo(claim.ownerEpoch()));
            mayFail();
            owned.addAll(partitions.keySet());
        }

        @Override
        public void revoked(Set<TopicPartition> partitions) {
            assertThat(consumer.assignment()).containsAll(partitions);
            end(partitions);
        }

        @Override
        public void lost(Set<TopicPartition> partitions) {
            assertThat(consumer.assignment()).doesNotContainAnyElementsOf(partitions);
            end(partitions);
        }

        private void end(Set<TopicPartition> partitions) {
            assertThat(owned).containsAll(partitions);
            mayFail();
            owned.removeAll(partitions);
        }
    }

    private record Place(long ownerEpoch, long position) {}

    private static final class Run {
        private final FakeCluster cluster;
        private final SplittableRandom random;
        private final MillraceClient client;
        private final List<Member> members = new ArrayList<>();
        private final Queue<String> violations = new ConcurrentLinkedQueue<>();

        /** By partition, the offsets that were processed or deliberately skipped. Guarded by the lock of the brokers. */
        private final List<BitSet> settled =
                Stream.generate(BitSet::new).limit(MAX_PARTITIONS).toList();

        Run(FakeCluster cluster, SplittableRandom random) {
            this.cluster = cluster;
            this.random = random;
            this.client = cluster.connect();
            cluster.create(random.nextInt(1, 4));
            cluster.state.onCommit = (partition, position) -> {
                int open = settled.get(partition.partition()).nextClearBit(0);
                if (position > open) {
                    violations.add("a commit of " + position + " passes offset " + open + " of " + partition);
                }
            };
            join();
        }

        void step() {
            Member member = members.get(random.nextInt(members.size()));
            int partition = random.nextInt(cluster.partitions());
            switch (random.nextInt(40)) {
                case 0, 1, 2, 3, 4, 5 -> cluster.append(partition, random.nextInt(1, 30), 100);
                case 6 -> trim(partition);
                case 7 -> cluster.lead(partition, random.nextInt(1, 3));
                case 8 -> addPartition();
                case 9, 10 -> join();
                case 11 -> leave(member);
                case 12 -> fence();
                case 13 -> cluster.state.coordinator.move(random.nextInt(1, 3));
                case 14, 15 -> seek(member, partition);
                case 16, 17 -> seekBeyondTheEnd(awaitOwner(partition), partition);
                case 18, 19 -> commit(member);
                case 20 -> member.failures = random.nextInt(1, 4);
                default -> poll(member, random.nextInt(3) > 0);
            }
            assertThat(violations).isEmpty();
        }

        /** The group misses nothing by a trim before its first claim, because it then begins at the new start. */
        private void trim(int partition) {
            synchronized (cluster.state.lock) {
                long start = random.nextLong(cluster.logStart(partition), cluster.logEnd(partition) + 1);
                cluster.trim(partition, start);
                if (cluster.committed(partition) < 0) {
                    settle(partition, 0, start);
                }
            }
        }

        private void addPartition() {
            if (cluster.partitions() < MAX_PARTITIONS) {
                cluster.state.addPartition("t");
            }
        }

        private void join() {
            if (members.size() < 3) {
                Consumer consumer = client.newConsumer(ConsumerConfig.builder()
                        .maxPollRecords(random.nextInt(1, 20))
                        .prefetchBytes(64 << 10)
                        .fetchBytes(1 << random.nextInt(10, 16))
                        .build());
                Member member = new Member(consumer);
                if (random.nextInt(3) == 0) {
                    consumer.commitManually();
                }
                consumer.listen(member);
                consumer.join("g", StartAt.start(), "t");
                members.add(member);
            }
        }

        /** The records of its last poll stay unprocessed. */
        private void leave(Member member) {
            if (random.nextBoolean()) {
                Thread.currentThread().interrupt();
            }
            close(member);
            Thread.interrupted();
            members.remove(member);
            if (members.isEmpty()) {
                join();
            }
        }

        private static void close(Member member) {
            member.failures = 0;
            member.consumer.close();
            assertThat(member.owned).isEmpty();
        }

        private void fence() {
            synchronized (cluster.state.lock) {
                int count = cluster.state.coordinator.members();
                if (count > 0) {
                    cluster.state.coordinator.expire(random.nextInt(count), FencedReason.SESSION_TIMED_OUT);
                }
            }
        }

        private void settle(int partition, long from, long to) {
            synchronized (cluster.state.lock) {
                settled.get(partition).set((int) from, (int) Math.max(from, to));
            }
        }

        private void process(Member member) {
            member.returned.forEach(record -> settle(record.partition(), record.offset(), record.offset() + 1));
            member.returned.clear();
        }

        private static boolean owns(Member member, int partition) {
            return member.consumer.assignment().contains(FakeCluster.partition(partition));
        }

        /** Without such waits, a busy machine would run most steps before any member has a partition. */
        private Member awaitOwner(int partition) {
            pollUntil(() -> members.stream().anyMatch(member -> owns(member, partition)));
            return members.stream()
                    .filter(member -> owns(member, partition))
                    .findFirst()
                    .orElseThrow();
        }

        private void pollUntil(BooleanSupplier isDone) {
            await().atMost(Duration.ofSeconds(30))
                    .pollInterval(Duration.ofNanos(1))
                    .pollInSameThread()
                    .until(() -> {
                        members.forEach(member -> poll(member, true));
                        return isDone.getAsBoolean();
                    });
        }

        private void seek(Member member, int partition) {
            if (owns(member, partition)) {
                seek(member, FakeCluster.partition(partition), random.nextLong(cluster.logEnd(partition) + 1));
            }
        }

        /** A seek back leaves the returned records from there on unprocessed. */
        private void seek(Member member, TopicPartition partition, long offset) {
            member.returned.removeIf(record -> record.topicPartition().equals(partition) && record.offset() >= offset);
            settle(partition.partition(), member.consumer.position(partition), offset);
            member.consumer.seek(partition, offset);
        }

        /** The log may grow beyond the wrong offset later, so it must never be committed. */
        private void seekBeyondTheEnd(Member member, int number) {
            TopicPartition partition = FakeCluster.partition(number);
            Place before = places(member).get(partition);
            long wrong = cluster.logEnd(number) + random.nextInt(1, 5);
            member.consumer.seek(partition, wrong);
            for (int i = random.nextInt(3); i > 0; i--) {
                poll(member, false);
            }
            boolean seeksBack = random.nextBoolean();
            if (seeksBack
                    && new Place(requireNonNull(before).ownerEpoch(), wrong)
                            .equals(places(member).get(partition))) {
                member.consumer.seek(partition, before.position());
            }
            // The wrong offset now becomes valid, which a paused consumer does not learn.
            if (!seeksBack) {
                member.consumer.pause(member.consumer.assignment());
            }
            cluster.append(number, 5, 100);
            if (!seeksBack) {
                leave(member);
            } else if (random.nextBoolean()) {
                poll(member, false);
                leave(member);
            }
        }

        private void commit(Member member) {
            process(member);
            try {
                member.consumer.commit();
            } catch (FencedException e) {
                assertThat(e.ownerEpoch()).isPositive();
            } catch (InvalidRequestException e) {
                assertThat(e.code()).isEqualTo(ErrorCode.INVALID_POSITION);
                assertThat(places(member))
                        .as("a position below the committed offset")
                        .anySatisfy((partition, place) ->
                                assertThat(place.position()).isLessThan(cluster.committed(partition.partition())));
            }
        }

        private static Map<TopicPartition, Place> places(Member member) {
            Map<TopicPartition, Place> places = new HashMap<>();
            Consumer consumer = member.consumer;
            consumer.assignment()
                    .forEach(each -> places.put(each, new Place(consumer.ownerEpoch(each), consumer.position(each))));
            return places;
        }

        /** @param recovers whether the application seeks after an error */
        private void poll(Member member, boolean recovers) {
            process(member);
            Map<TopicPartition, Place> before = places(member);
            try {
                member.returned.addAll(member.consumer.poll(Duration.ofMillis(2)));
            } catch (ListenerException e) {
                return;
            } catch (OffsetOutOfRangeException e) {
                TopicPartition partition = e.topicPartition();
                long position = member.consumer.position(partition);
                long start = cluster.logStart(partition.partition());
                assertThat(position < start || position > e.logEnd())
                        .as("%s at %d", e, position)
                        .isTrue();
                if (recovers && position < start) {
                    seek(member, partition, start);
                }
            }
            Map<TopicPartition, Long> last = new HashMap<>();
            for (ConsumerRecord record : member.returned) {
                TopicPartition partition = record.topicPartition();
                assertThat(member.owned).contains(partition);
                Long previous = last.put(partition, record.offset());
                Place place = before.get(partition);
                if (previous != null) {
                    assertThat(record.offset()).isEqualTo(previous + 1);
                } else if (place != null && place.ownerEpoch() == member.consumer.ownerEpoch(partition)) {
                    assertThat(record.offset())
                            .as("the next offset of %s", partition)
                            .isLessThanOrEqualTo(place.position());
                } else {
                    assertThat(record.offset())
                            .as("the first offset of a new owner of %s", partition)
                            .isLessThanOrEqualTo(cluster.committed(partition.partition()));
                }
            }
        }

        /** Reads to the end, and checks what the members commit by themselves. */
        void finish() {
            pollUntil(() -> IntStream.range(0, cluster.partitions()).allMatch(this::isRead));
            members.forEach(member -> poll(member, true));
            members.forEach(Run::close);
            assertThat(violations).isEmpty();
        }

        private boolean isRead(int number) {
            long end = cluster.logEnd(number);
            synchronized (cluster.state.lock) {
                if (settled.get(number).nextClearBit(0) < end) {
                    return false;
                }
            }
            return members.stream().anyMatch(member -> owns(member, number));
        }
    }
}
