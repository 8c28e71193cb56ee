package io.millrace.client.lanes;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.member.Progress;
import io.millrace.testing.FullStage;
import io.millrace.testing.Seeds;
import io.millrace.time.Backoff;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Random reads, handlers, failures, parkings and restarts against a model that knows which records are finished. */
@FullStage
class LanesTest {
    private static final int RECORDS = 150;
    private static final int NO_KEY = 0;

    @Seeds(500)
    void handlesEachKeyInOrderAndNeverPassesWhatIsUnfinished(long seed) {
        Run run = new Run(new Random(seed));
        for (int i = 0; i < 600; i++) {
            run.step();
            run.checkPosition();
        }
        run.complete();
    }

    /** One partition, one reader, some workers. */
    private static final class Run {
        private final Random random;
        private final Lanes<Long> lanes;
        private final NavigableMap<Long, Integer> log = new TreeMap<>();
        private final long logEnd;
        private final Set<Long> finished = new HashSet<>();

        /** Gone from the log, which nobody can know before reading passes them. */
        private final Set<Long> lost = new HashSet<>();

        private final List<Item<Long>> running = new ArrayList<>();
        private Track<Long> track;
        private long readAt;
        private long readEnd;
        private long now;

        Run(Random random) {
            this.random = random;
            this.lanes = new Lanes<>(
                    new Retries(random.nextInt(3, 7), new Backoff(10, 100), random.nextInt(2) * 500L), random);
            long offset = random.nextInt(5);
            for (int i = 0; i < RECORDS; i++) {
                log.put(offset, random.nextInt(8));
                offset += random.nextInt(4) == 0 ? random.nextInt(1, 9) : 1;
            }
            this.logEnd = offset + random.nextInt(3);
            this.track = lanes.open(Progress.at(0));
        }

        void step() {
            int die = random.nextInt(100);
            if (die < 25) {
                read(random.nextInt(1, 6));
            } else if (die < 55) {
                start();
            } else if (die < 85) {
                end(random.nextBoolean());
            } else if (die < 87) {
                lanes.spillStuck(Set.of(track), now + TimeUnit.SECONDS.toNanos(1));
            } else if (die < 91) {
                now += random.nextInt(60);
            } else if (die < 97) {
                resume(random.nextInt(4) == 0);
            } else if (die < 98) {
                restart();
            } else {
                lose();
            }
        }

        private void read(int count) {
            for (int i = 0; i < count; i++) {
                Map.Entry<Long, Integer> next = log.ceilingEntry(readAt);
                if (next == null) {
                    readAt = logEnd;
                } else {
                    lanes.take(track, next.getKey(), key(next.getValue()), next.getKey(), 1);
                    readAt = next.getKey() + 1;
                }
                lanes.reached(track, readAt);
            }
            readEnd = Math.max(readEnd, readAt);
            lost.removeIf(each -> each < readAt);
        }

        private static byte @Nullable [] key(int key) {
            return key == NO_KEY ? null : new byte[] {(byte) key};
        }

        private void start() {
            Item<Long> item = lanes.next(now);
            if (item == null) {
                return;
            }
            int key = key(item);
            assertThat(finished).doesNotContain(item.record());
            if (key != NO_KEY) {
                assertThat(running).noneMatch(each -> key(each) == key);
                log.headMap(item.record()).forEach((offset, other) -> {
                    if (other == key) {
                        assertThat(finished).contains(offset);
                    }
                });
            }
            running.add(item);
        }

        private int key(Item<Long> item) {
            return Objects.requireNonNull(log.get(item.record()));
        }

        private void end(boolean badly) {
            if (running.isEmpty()) {
                return;
            }
            Item<Long> item = running.remove(random.nextInt(running.size()));
            if (!badly) {
                lanes.finished(item);
                finished.add(item.record());
            } else if (!lanes.failed(item, random.nextInt(5) == 0, now)) {
                lanes.park(item, new Poison(item.failures(), "no", Instant.EPOCH), now);
            }
        }

        private void resume(boolean skip) {
            List<ParkedLane> parked = lanes.parked(track);
            if (!parked.isEmpty()) {
                ParkedLane any = parked.get(random.nextInt(parked.size()));
                lanes.resume(track, any.offset(), skip);
                if (skip) {
                    finished.add(any.offset());
                }
            }
            lanes.resumeDue(track, now);
            readAt = lanes.nextWanted(track);
        }

        /** Another goes on from what was committed; what was finished beyond the text's end is done again. */
        private void restart() {
            lanes.retire(track);
            for (Item<Long> each : running) {
                if (random.nextBoolean()) {
                    lanes.finished(each);
                    finished.add(each.record());
                } else {
                    lanes.failed(each, false, now);
                }
            }
            running.clear();
            assertThat(lanes.isQuiet(track)).isTrue();
            assertThat(lanes.held().records()).isZero();
            Progress progress = lanes.progress(track);
            Progress known = Progress.parse(progress.position(), progress.text(random.nextBoolean() ? 4096 : 12));
            track = lanes.open(known);
            readAt = known.position();
            readEnd = known.end();
            finished.removeIf(each -> each >= known.end());
        }

        /** Retention or compaction takes a record that was not read yet, or is to be read again. */
        private void lose() {
            Long any = log.ceilingKey(readAt + random.nextInt(20));
            if (any != null
                    && !finished.contains(any)
                    && running.stream().noneMatch(each -> each.record().equals(any))) {
                boolean isHeld = any < readEnd && !track.frontier.awaits(any);
                if (!isHeld) {
                    log.remove(any);
                    if (any < readEnd) {
                        lost.add(any);
                    }
                }
            }
        }

        void checkPosition() {
            long expected = readEnd;
            for (long each : log.headMap(readEnd).keySet()) {
                if (!finished.contains(each)) {
                    expected = Math.min(expected, each);
                }
            }
            for (long each : lost) {
                if (each >= readAt && each < readEnd) {
                    expected = Math.min(expected, each);
                }
            }
            assertThat(lanes.progress(track).position()).isEqualTo(expected);
        }

        void complete() {
            while (finished.size() < log.size() || readAt < logEnd) {
                read(10);
                now += 100;
                resume(false);
                start();
                end(false);
                checkPosition();
            }
            assertThat(lanes.progress(track)).isEqualTo(Progress.at(logEnd));
            assertThat(lanes.held().records()).isZero();
        }
    }

    @Test
    void goesOnWithOthersWhileAKeyIsParked() {
        Lanes<String> lanes = new Lanes<>(new Retries(1, new Backoff(1, 1)), new Random(1));
        Track<String> track = lanes.open(Progress.at(10));
        lanes.take(track, 10, new byte[] {1}, "bad", 1);
        lanes.take(track, 11, new byte[] {1}, "behind", 1);
        lanes.take(track, 12, new byte[] {2}, "good", 1);
        Item<String> bad = Objects.requireNonNull(lanes.next(0));
        assertThat(lanes.failed(bad, false, 0)).isFalse();
        lanes.park(bad, new Poison(1, "no", Instant.EPOCH), 0);
        Item<String> good = Objects.requireNonNull(lanes.next(0));
        assertThat(good.record()).isEqualTo("good");
        lanes.finished(good);
        lanes.take(track, 13, new byte[] {1}, "behind as well", 1);

        assertThat(lanes.next(0)).isNull();
        assertThat(lanes.progress(track)).isEqualTo(new Progress(10, 14, List.of(10L, 11L, 13L), Map.of()));
        assertThat(lanes.parked(track)).singleElement().satisfies(lane -> {
            assertThat(lane.offset()).isEqualTo(10);
            assertThat(lane.waiting()).isEqualTo(2);
        });
        assertThat(lanes.held().records()).isZero();
        lanes.resume(track, 10, true);
        assertThat(lanes.nextWanted(track)).isEqualTo(11);
    }

    /** Reads up to an offset of a log with 20 keys in turn, and returns what was finished. Key 0 fails while it is bad. */
    private static List<Long> handle(Lanes<Long> lanes, Track<Long> track, long to, boolean isBad) {
        List<Long> finished = new ArrayList<>();
        for (long offset = lanes.nextWanted(track); offset < to; offset++) {
            lanes.take(track, offset, new byte[] {(byte) (offset % 20)}, offset, 1);
            for (Item<Long> item = lanes.next(0); item != null; item = lanes.next(0)) {
                if (isBad && item.record() % 20 == 0) {
                    lanes.failed(item, true, 0);
                    lanes.park(item, new Poison(1, "no", Instant.EPOCH), 0);
                } else {
                    lanes.finished(item);
                    finished.add(item.record());
                }
            }
        }
        return finished;
    }

    private static Track<Long> restart(Lanes<Long> lanes, Track<Long> track) {
        Progress progress = lanes.progress(track);
        return lanes.open(Progress.parse(progress.position(), progress.text(Progress.MAX_CHARS)));
    }

    @Test
    void restartsWithAParkedKeyRepeatNoRecordOfOtherKeys() {
        Lanes<Long> lanes = new Lanes<>(new Retries(1, new Backoff(1, 1)), new Random(1));
        Track<Long> track = lanes.open(Progress.at(0));
        assertThat(handle(lanes, track, 100_000, true)).hasSize(95_000);

        track = restart(lanes, track);
        assertThat(handle(lanes, track, 50_000, true))
                .as("while the key still fails")
                .isEmpty();
        track = restart(lanes, track);
        List<Long> repaired = handle(lanes, track, 30_000, false);
        track = restart(lanes, track);
        repaired.addAll(handle(lanes, track, 100_000, false));

        assertThat(repaired)
                .isEqualTo(LongStream.range(0, 5_000)
                        .map(each -> 20 * each)
                        .boxed()
                        .toList());
        assertThat(lanes.progress(track)).isEqualTo(Progress.at(100_000));
    }

    @Test
    void aTimedRetryReadsNothingAgainUntilItSucceeds() {
        Lanes<Long> lanes = new Lanes<>(new Retries(1, new Backoff(1, 1), 100), new Random(1));
        Track<Long> track = lanes.open(Progress.at(0));
        assertThat(handle(lanes, track, 1_000, true)).hasSize(950);

        assertThat(lanes.resumeDue(track, 100)).isFalse();
        assertThat(lanes.nextWanted(track)).isEqualTo(1_000);
        Item<Long> poison = Objects.requireNonNull(lanes.next(100));
        assertThat(poison.record()).isZero();
        assertThat(poison.failures())
                .as("no attempts are restored, so another failure parks it at once")
                .isOne();

        lanes.finished(poison);
        assertThat(lanes.resumeDue(track, 100)).isTrue();
        assertThat(handle(lanes, track, 1_000, false)).hasSize(49).isSorted();
        assertThat(lanes.progress(track)).isEqualTo(Progress.at(1_000));
    }

    @Test
    void startsNoRecordAfterTheOwnershipHasRunOut() {
        Lanes<String> lanes = new Lanes<>(new Retries(1, new Backoff(1, 1)), new Random(1));
        Track<String> track = lanes.open(Progress.at(0));
        lanes.ownedUntil(track, 100);
        lanes.take(track, 0, null, "first", 1);
        lanes.take(track, 1, null, "second", 1);

        assertThat(lanes.next(99)).isNotNull();
        assertThat(lanes.next(100)).isNull();
        lanes.ownedUntil(track, 200);
        assertThat(lanes.next(100)).extracting(Item::record).isEqualTo("second");
    }
}
