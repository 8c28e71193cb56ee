package io.millrace.broker.queue.worker;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.record.LogRecord;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class LeasesAheadTest {
    private static final long SLOW = 2 * LeasesAhead.RECENT.toNanos();

    private final LeasesAhead ahead = new LeasesAhead();

    private static List<Delivery> messages(long from, long to) {
        return LongStream.range(from, to)
                .mapToObj(offset -> new Delivery(0, new LogRecord(offset, 0, null, null, List.of()), 1, 0, ""))
                .toList();
    }

    @Test
    void aSlowWorkerGetsNothingAhead() {
        for (int i = 0; i < 5; i++) {
            assertThat(ahead.credit(1, i * SLOW)).isOne();
            ahead.arrived(0, messages(i, i + 1), i * SLOW);
            assertThat(ahead.next().deliveries()).hasSize(1);
        }
    }

    @Test
    void aBatchNamesTheEarliestPingOfItsLeases() {
        ahead.arrived(3, messages(0, 1), 0);
        ahead.arrived(4, messages(1, 3), 0);
        var unused = ahead.credit(2, 0);
        assertThat(ahead.next()).extracting(LeasesAhead.Batch::asOfPing).isEqualTo(3L);
    }

    @Test
    void allWaitingMessagesReturnWhenTheOldestIsOverdue() {
        long due = LeasesAhead.MAX_WAIT.toNanos();
        ahead.arrived(0, messages(0, 1), 0);
        ahead.arrived(0, messages(1, 2), due - 1);
        assertThat(ahead.takeOverdue(due - 1)).isEmpty();
        assertThat(ahead.takeOverdue(due)).hasSize(2);
        assertThat(ahead.isWaiting()).isFalse();
    }

    @Test
    void aDrainVoidsTheCredit() {
        assertThat(ahead.credit(5, 0)).isEqualTo(5);
        ahead.drain();
        ahead.arrived(0, messages(0, 1), 0);
        assertThat(ahead.next().deliveries()).isEmpty();
        assertThat(ahead.credit(2, 0)).isOne();
    }

    @Test
    void creditIsNeverExceededOrLost() {
        for (long seed = 0; seed < 200; seed++) {
            RandomGenerator random = new SplittableRandom(seed);
            LeasesAhead leases = new LeasesAhead();
            long now = 0;
            int credit = 0;
            int asked = 0;
            int waiting = 0;
            for (int step = 0; step < 300; step++) {
                now += random.nextInt(20) == 0 ? 2 * SLOW : random.nextInt(2_000_000);
                waiting -= leases.takeOverdue(now).size();
                int more = random.nextInt(3);
                credit += more;
                asked += leases.credit(more, now);
                int leased = random.nextInt(asked + 1);
                leases.arrived(0, messages(0, leased), now);
                asked -= leased;
                waiting += leased;

                int delivered = leases.next().deliveries().size();
                assertThat(delivered).as("seed %d", seed).isEqualTo(Math.min(credit, waiting));
                credit -= delivered;
                waiting -= delivered;
                assertThat(waiting + asked - credit).as("seed %d", seed).isBetween(0, LeasesAhead.MAX_AHEAD);
            }
        }
    }
}
