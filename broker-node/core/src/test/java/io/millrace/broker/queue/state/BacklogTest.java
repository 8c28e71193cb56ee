package io.millrace.broker.queue.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.replication.state.queue.RecordFacts;
import io.millrace.testing.Seeds;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class BacklogTest {
    private static final int KEYS = 5;

    /** A record as the rules have it. */
    private static final class Known {
        final RecordFacts facts;
        long dueNanos;
        boolean isOut;
        boolean wasOut;

        Known(RecordFacts facts, long dueNanos) {
            this.facts = facts;
            this.dueNanos = dueNanos;
        }
    }

    private final Backlog backlog = new Backlog(micros -> micros);
    private final TreeMap<Long, Known> known = new TreeMap<>();
    private final List<Job> out = new ArrayList<>();
    private long now;
    private int taken;

    /** What is to be handed out next, by a look at everything. */
    private @Nullable Long next() {
        boolean isOldestsTurn = taken % Backlog.OLDEST_EACH == Backlog.OLDEST_EACH - 1;
        Set<Long> blocked = new HashSet<>();
        known.values().stream().filter(one -> one.isOut).forEach(one -> {
            Long key = one.facts.keyHash();
            if (key != null) {
                blocked.add(key);
            }
        });
        Long next = null;
        int highest = -1;
        for (var each : known.entrySet()) {
            Known one = each.getValue();
            Long key = one.facts.keyHash();
            // Of a key, only the first that is not out may go.
            boolean isFirst = !one.isOut && (key == null || blocked.add(key));
            if (isFirst && one.dueNanos <= now && one.facts.priority() > highest) {
                next = each.getKey();
                highest = isOldestsTurn ? Integer.MAX_VALUE : one.facts.priority();
            }
        }
        return next;
    }

    @Seeds(100)
    void handsOutTheMostUrgentOfTheFirstOfEachKeyAndOneOfAKeyAtATime(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        long end = 1_000;
        for (int step = 0; step < 2_000; step++) {
            now += random.nextInt(3);
            switch (random.nextInt(6)) {
                case 0, 1 -> add(random, end++);
                case 2 -> {
                    long earlier = random.nextInt(1_000); // one that was dead comes back
                    if (!known.containsKey(earlier)) {
                        add(random, earlier);
                    }
                }
                case 3, 4 -> {
                    expire();
                    Long expected = next();
                    Job job = backlog.take(now);
                    assertThat(job == null ? null : (Long) job.offset()).isEqualTo(expected);
                    if (job != null) {
                        Objects.requireNonNull(known.get(job.offset())).isOut = true;
                        taken++;
                        out.add(job);
                    }
                }
                default -> end(random);
            }
            assertThat(backlog.size()).isEqualTo(known.size());
            assertThat(backlog.out()).isEqualTo(out.size());
            assertThat(backlog.untouched()).isEqualTo((int) known.values().stream()
                    .filter(one -> !one.isOut && !one.wasOut)
                    .count());
        }
    }

    private void expire() {
        List<Long> over = known.entrySet().stream()
                .filter(each -> !each.getValue().isOut && each.getValue().facts.expiresMicros() > 0)
                .filter(each -> each.getValue().facts.expiresMicros() <= now)
                .map(Map.Entry::getKey)
                .toList();
        assertThat(backlog.expired(now)).extracting(Job::offset).containsExactlyInAnyOrderElementsOf(over);
        over.forEach(known::remove);
    }

    private void add(SplittableRandom random, long offset) {
        Long key = random.nextInt(4) == 0 ? null : (Long) (long) random.nextInt(KEYS);
        int priority = random.nextInt(3) == 0 ? random.nextInt(32) : 0;
        long expires = random.nextInt(3) == 0 ? 1 + now + random.nextInt(60) : 0;
        RecordFacts facts = new RecordFacts(key, priority, expires);
        long due = now + (random.nextInt(3) == 0 ? random.nextInt(20) : 0);
        backlog.add(offset, facts, 0, 0, due);
        known.put(offset, new Known(facts, due));
    }

    private void end(SplittableRandom random) {
        if (out.isEmpty()) {
            return;
        }
        Job job = out.remove(random.nextInt(out.size()));
        if (random.nextBoolean()) {
            backlog.done(job);
            known.remove(job.offset());
        } else {
            long due = now + random.nextInt(20);
            backlog.back(job, job.attempt() + 1, job.failures(), due);
            Known one = Objects.requireNonNull(known.get(job.offset()));
            one.isOut = false;
            one.wasOut = true;
            one.dueNanos = due;
        }
    }

    @Test
    void leavesAloneWhatAnotherLeaderMayHaveHandedOut() {
        RecordFacts ofKey = new RecordFacts(7L, 0, 0);
        Job unknown = backlog.addOut(1, ofKey, 1, 0);
        backlog.add(2, ofKey, 0, 0, 0);
        backlog.add(3, RecordFacts.NONE, 0, 0, 0);
        assertThat(backlog.take(0)).isNotNull().extracting(Job::offset).isEqualTo(3L);
        assertThat(backlog.take(0)).isNull();
        backlog.back(unknown, 1, 0, 5);
        assertThat(backlog.take(4)).isNull();
        assertThat(backlog.nextDueNanos()).isEqualTo(5);
        assertThat(backlog.take(5)).isSameAs(unknown);
    }

    @Test
    void theLeastUrgentAndOldestGoFirstWhereItIsTooLong() {
        backlog.add(1, new RecordFacts(7L, 5, 0), 0, 0, 0);
        backlog.add(2, new RecordFacts(7L, 0, 0), 0, 0, 0);
        backlog.add(3, RecordFacts.NONE, 0, 0, 0);
        backlog.add(4, RecordFacts.NONE, 0, 0, 0);
        assertThat(backlog.take(0)).isNotNull().extracting(Job::offset).isEqualTo(1L);
        assertThat(backlog.shorten(0, true)).isEmpty();
        assertThat(backlog.shorten(2, true)).extracting(Job::offset).containsExactly(2L, 3L);
        assertThat(backlog.shorten(5, true)).extracting(Job::offset).containsExactly(4L);
        assertThat(backlog.size()).as("what is out stays").isEqualTo(1);
        assertThat(backlog.take(0)).isNull();
    }

    @Test
    void aStrictQueueHasNoTurnForTheOldest() {
        backlog.strict();
        backlog.add(0, RecordFacts.NONE, 0, 0, 0);
        for (long offset = 1; offset <= 2 * Backlog.OLDEST_EACH; offset++) {
            backlog.add(offset, new RecordFacts(null, 1, 0), 0, 0, 0);
        }
        for (long offset = 1; offset <= 2 * Backlog.OLDEST_EACH; offset++) {
            assertThat(backlog.take(0)).isNotNull().extracting(Job::offset).isEqualTo(offset);
        }
        assertThat(backlog.take(0)).isNotNull().extracting(Job::offset).isEqualTo(0L);
    }

    @Test
    void sizesCountWhileARecordIsReady() {
        backlog.wake(0);
        for (int offset = 1; offset <= 4; offset++) {
            backlog.add(offset, RecordFacts.NONE, 10 * offset, 0);
        }
        assertThat(backlog.readyBytes()).isEqualTo(100);
        assertThat(backlog.trim(4, 89)).extracting(Job::offset).containsExactly(1L, 2L);
        assertThat(backlog.readyBytes()).isEqualTo(70);
        Job next = Objects.requireNonNull(backlog.take(0));
        assertThat(backlog.readyBytes()).isEqualTo(40);
        backlog.back(next, 1, 0, 0);
        assertThat(backlog.readyBytes()).isEqualTo(70);
    }

    @Test
    void urgentOnesStayWhileOthersAreToCome() {
        backlog.add(1, new RecordFacts(null, 1, 0), 0, 0, 0);
        backlog.add(2, RecordFacts.NONE, 0, 0, 0);
        assertThat(backlog.shorten(5, false)).extracting(Job::offset).containsExactly(2L);
        assertThat(backlog.shorten(5, true)).extracting(Job::offset).containsExactly(1L);
    }

    @Test
    void forgetsWhatOthersHaveSettled() {
        backlog.add(1, new RecordFacts(7L, 0, 0), 0, 0, 0);
        backlog.add(2, new RecordFacts(7L, 0, 0), 0, 0, 0);
        backlog.add(3, RecordFacts.NONE, 0, 0, 0);
        backlog.add(4, RecordFacts.NONE, 0, 0, 10);
        assertThat(backlog.forget(offset -> offset != 2)).containsExactlyInAnyOrder(1L, 3L, 4L);
        assertThat(backlog.take(20)).isNotNull().extracting(Job::offset).isEqualTo(2L);
        assertThat(backlog.take(20)).isNull();
        assertThat(backlog.size()).isEqualTo(1);
    }

    @Test
    void aParkedKeyWaitsAloneUntilItIsNotParked() {
        RecordFacts ada = new RecordFacts(7L, 0, 0);
        RecordFacts bob = new RecordFacts(8L, 0, 0);
        backlog.add(1, ada, 0, 0, 0);
        backlog.add(2, ada, 0, 0, 0);
        backlog.add(3, bob, 0, 0, 0);
        Job out = Objects.requireNonNull(backlog.take(0));
        assertThat(out.offset()).isEqualTo(1);
        backlog.park(Set.of(7L));
        backlog.done(out);
        assertThat(backlog.take(0)).isNotNull().extracting(Job::offset).isEqualTo(3L);
        assertThat(backlog.take(0)).isNull();
        assertThat(backlog.ready(0)).isZero();
        assertThat(backlog.nextDueNanos()).isEqualTo(Backlog.NEVER);
        backlog.add(4, ada, 0, 0, 0);
        assertThat(backlog.take(0)).isNull();
        backlog.park(Set.of());
        assertThat(backlog.take(0)).isNotNull().extracting(Job::offset).isEqualTo(2L);
    }

    @Test
    void whatIsLessUrgentWaitsForMoreUrgentOnesButNotForEver() {
        backlog.add(0, RecordFacts.NONE, 0, 0, 0);
        int before = 0;
        for (int offset = 1; ; offset++) { // one more urgent comes each time that one goes
            backlog.add(offset, new RecordFacts(null, 5, 0), 0, 0, 0);
            if (Objects.requireNonNull(backlog.take(0)).offset() == 0) {
                break;
            }
            before++;
        }
        assertThat(before).isEqualTo(Backlog.OLDEST_EACH - 1);
    }
}
