package io.millrace.broker.queue.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.queue.state.PriorityIndex.Bounds;
import io.millrace.broker.queue.state.PriorityIndex.Entry;
import io.millrace.replication.state.queue.RecordFacts;
import io.millrace.testing.Seeds;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** Compares a backlog that has little memory with a list of all ready records. Reads end late, and anywhere. */
final class PriorityIndexTest {
    private static final Bounds BOUNDS = new Bounds(4, 8, 16);

    private final Backlog backlog = new Backlog(micros -> 0, BOUNDS);
    private final PriorityIndex index = backlog.index();
    private final List<Entry> log = new ArrayList<>();

    /** The records that are settled, or have a row. */
    private final BitSet settled = new BitSet();

    private final List<Message> ready = new ArrayList<>();
    private final List<Leased> leased = new ArrayList<>();
    private final List<Entry> delayed = new ArrayList<>();
    private @Nullable Runnable read;
    private long clock;

    /** Records that entered the backlog without the index: returned and due ones. */
    private int bypassed;

    private record Message(Entry entry, long entered) {}

    private record Leased(Job job, Message message) {}

    @Seeds(100)
    void orderCountsAndLimitsHoldForTheWholeQueue(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        int[] priorities = random.ints(random.nextInt(1, 7), 0, 256).toArray();
        backlog.strict();
        backlog.wake(0);
        for (int step = 0; step < 300; step++) {
            switch (random.nextInt(12)) {
                case 0, 1, 2 ->
                    random.ints(random.nextInt(20), 0, priorities.length)
                            .forEach(level -> publish(priorities[level], random.nextInt(50), random.nextInt(30) == 0));
                case 3, 4 -> take(random.nextInt(8));
                case 5 -> settle(random);
                case 6 ->
                    trim(Math.max(0, ready.size() - random.nextInt(8)), Math.max(0, bytes() - random.nextInt(200)));
                case 7 -> becomeDue();
                case 8 -> purge(random.nextInt(6) == 0 ? random.nextInt(log.size() + 1) : 0);
                default -> advanceRead(random);
            }
            checkCounts();
            assertThat(backlog.ready(0))
                    .isLessThanOrEqualTo(BOUNDS.refilled() + 2 * BOUNDS.perLevel() * priorities.length + bypassed);
        }
        for (int step = 0; step < 100_000 && !ready.isEmpty(); step++) {
            advanceRead(random);
            take(5);
        }
        assertThat(ready).isEmpty();
        assertThat(backlog.take(0)).isNull();
    }

    private void publish(int priority, int bytes, boolean isDelayed) {
        Entry entry = new Entry(log.size(), priority, bytes);
        log.add(entry);
        backlog.scanned(log.size());
        if (isDelayed) {
            settled.set((int) entry.offset());
            delayed.add(entry);
            return;
        }
        ready.add(new Message(entry, ++clock));
        if (!index.defer(entry)) {
            load(entry);
        }
    }

    private static RecordFacts facts(Entry entry) {
        return new RecordFacts(null, entry.priority(), 0);
    }

    private void load(Entry entry) {
        backlog.add(entry.offset(), facts(entry), entry.bytes(), 0);
    }

    private void becomeDue() {
        if (!delayed.isEmpty()) {
            Entry entry = delayed.remove(delayed.size() - 1);
            ready.add(new Message(entry, ++clock));
            backlog.addDue(entry.offset(), facts(entry), clock);
            assertThat(backlog.unsized(2)).containsExactly(entry.offset());
            backlog.sized(entry.offset(), entry.bytes());
            bypassed++;
        }
    }

    private void take(int count) {
        for (int i = 0; i < count; i++) {
            Job job = backlog.take(0);
            if (job == null) {
                assertThat(ready.isEmpty() || isReadDue()).isTrue();
                return;
            }
            leased.add(new Leased(job, removeOldest(job, Comparator.reverseOrder())));
        }
    }

    private Message removeOldest(Job job, Comparator<Integer> priorities) {
        Message first = Collections.min(
                ready,
                Comparator.comparing((Message one) -> one.entry().priority(), priorities)
                        .thenComparingLong(Message::entered));
        assertThat(job.offset()).isEqualTo(first.entry().offset());
        ready.remove(first);
        return first;
    }

    private void settle(SplittableRandom random) {
        if (leased.isEmpty()) {
            return;
        }
        Leased one = leased.remove(random.nextInt(leased.size()));
        settled.set((int) one.job().offset());
        if (random.nextBoolean()) {
            backlog.done(one.job());
        } else {
            backlog.back(one.job(), 1, 0, 0);
            ready.add(one.message());
            bypassed++;
        }
    }

    private void trim(long maxRecords, long maxBytes) {
        for (Job job : backlog.trim(maxRecords, maxBytes)) {
            assertThat(ready.size() > maxRecords || bytes() > maxBytes)
                    .as("a limit is exceeded")
                    .isTrue();
            removeOldest(job, Comparator.naturalOrder());
        }
        assertThat((ready.size() <= maxRecords && bytes() <= maxBytes) || isReadDue())
                .isTrue();
    }

    private void purge(int to) {
        settled.set(0, to);
        ready.removeIf(one -> one.entry().offset() < to);
        backlog.forget(offset -> offset < to);
        index.discardBelow(to);
    }

    /** Begins a read, or ends the one that has begun. */
    private void advanceRead(SplittableRandom random) {
        if (read != null) {
            read.run();
            read = null;
        } else if (isReadDue()) {
            int from = (int) index.nextRead();
            int to = Math.min(log.size(), from + random.nextInt(1, 200));
            List<Entry> found = log.subList(from, to).stream()
                    .filter(entry -> !settled.get((int) entry.offset()))
                    .toList();
            read = () -> index.refill(from, to, found).forEach(this::load);
        }
    }

    private boolean isReadDue() {
        return index.nextRead() != PriorityIndex.NONE;
    }

    private long bytes() {
        return ready.stream().mapToLong(one -> one.entry().bytes()).sum();
    }

    private void checkCounts() {
        long count = ready.size();
        assertThat(backlog.ready(0) + index.count()).isBetween(isReadDue() ? 0 : count, count);
        assertThat(backlog.readyBytes()).isBetween(isReadDue() ? 0 : bytes(), bytes());
    }
}
