package io.millrace.broker.member;

import static io.millrace.broker.member.DiskStalls.SAMPLE_MILLIS;
import static io.millrace.broker.member.DiskStalls.SLOW_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.replication.DiskWait;
import io.millrace.replication.DiskWait.Kind;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class DiskStallsTest {
    private final DiskStalls disk = new DiskStalls();
    private long nowMillis;

    private static List<DiskWait> idle(long millis) {
        return List.of();
    }

    private static LongFunction<List<DiskWait>> hung(Kind kind) {
        return millis -> List.of(new DiskWait(1, kind, 7));
    }

    /** Returns a log that always has entries to write, and needs this time for each fsync. */
    private static LongFunction<List<DiskWait>> busy(long fsyncMillis) {
        return millis -> List.of(new DiskWait(1, Kind.LOG, millis / fsyncMillis));
    }

    private void run(long millis, LongFunction<List<DiskWait>> waits) {
        run(millis, SAMPLE_MILLIS, waits);
    }

    private void run(long millis, long intervalMillis, LongFunction<List<DiskWait>> waits) {
        for (long passed = 0; passed < millis; passed += intervalMillis) {
            nowMillis += intervalMillis;
            disk.observe(TimeUnit.MILLISECONDS.toNanos(nowMillis), waits.apply(nowMillis));
        }
    }

    @Test
    void aHungWriteOrApplyIsSlowAfterTwoSecondsAndItsStallKeepsGrowing() {
        for (Kind kind : List.of(Kind.LOG, Kind.APPLY)) {
            run(2_000, hung(kind));
            assertThat(disk.stallMillis()).isLessThan(SLOW_MILLIS);
            run(200, hung(kind));
            assertThat(disk.stallMillis()).isEqualTo(SLOW_MILLIS);
            run(10_000, hung(kind));
            assertThat(disk.stallMillis()).isEqualTo(12_000);
            run(3_000, DiskStallsTest::idle);
            assertThat(disk.stallMillis()).isZero();
        }
    }

    @Test
    void aFlushOfTheIndexMayTakeTenSeconds() {
        run(10_000, hung(Kind.CHECKPOINT));
        assertThat(disk.stallMillis()).isLessThan(SLOW_MILLIS);
        run(200, hung(Kind.CHECKPOINT));
        assertThat(disk.stallMillis()).isEqualTo(SLOW_MILLIS);
    }

    @Test
    void fsyncsOfASecondAreSlowAlthoughNoneTakesTwo() {
        run(3_000, busy(1_000));
        assertThat(disk.stallMillis()).isGreaterThanOrEqualTo(SLOW_MILLIS);
    }

    @Test
    void aBacklogThatAdvancesIsNoStall() {
        run(60_000, busy(100));
        assertThat(disk.recentStallMillis()).isZero();
    }

    @Test
    void shortStallsOfManyShardsDoNotAddUp() {
        run(
                10_000,
                millis -> IntStream.range(0, 50)
                        .mapToObj(shard -> new DiskWait(shard, Kind.LOG, (millis + shard * SAMPLE_MILLIS) / 400))
                        .toList());
        assertThat(disk.recentStallMillis()).isPositive().isLessThan(SLOW_MILLIS);
    }

    @Test
    void pausesOfTheProcessAreNoStall() {
        run(200, hung(Kind.LOG));
        run(60_000, 60_000, hung(Kind.LOG));
        run(30_000, 1_000, hung(Kind.LOG));
        assertThat(disk.recentStallMillis()).isZero();

        run(2_000, hung(Kind.LOG));
        assertThat(disk.stallMillis()).as("the stall after the pauses").isEqualTo(SLOW_MILLIS);
    }

    @Test
    void aStallIsReportedOnlyForAShortTimeEvenIfSamplesAreLate() {
        run(5_200, hung(Kind.LOG));
        run(10_000, 1_000, DiskStallsTest::idle);
        assertThat(disk.recentStallMillis()).isEqualTo(5_000);
        assertThat(disk.declinesLeadership()).isTrue();

        run(15_000, 1_000, DiskStallsTest::idle);
        assertThat(disk.recentStallMillis()).isLessThan(SLOW_MILLIS);
        assertThat(disk.declinesLeadership()).isFalse();
    }

    @Test
    void aBrokerThatGaveUpLeadershipDeclinesItUntilThreeMinutesAfterItsLastStall() {
        run(3_000, hung(Kind.LOG));
        disk.leadershipLeft();
        run(170_000, DiskStallsTest::idle);
        assertThat(disk.recentStallMillis()).isZero();
        assertThat(disk.declinesLeadership()).isTrue();

        run(3_000, hung(Kind.LOG));
        run(170_000, DiskStallsTest::idle);
        assertThat(disk.declinesLeadership()).isTrue();
        run(20_000, DiskStallsTest::idle);
        assertThat(disk.declinesLeadership()).isFalse();
    }
}
