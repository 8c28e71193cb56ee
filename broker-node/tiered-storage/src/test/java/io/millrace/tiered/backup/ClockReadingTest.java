package io.millrace.tiered.backup;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.testing.Seeds;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.LongUnaryOperator;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

final class ClockReadingTest {
    private static final long MILLI = 1_000_000;

    private static ClockReading read(long sent, LongUnaryOperator broker, Random random) {
        long taken = sent + random.nextLong(50 * MILLI);
        return new ClockReading(sent, taken + random.nextLong(50 * MILLI), broker.applyAsLong(taken));
    }

    @Seeds(3)
    void theIntervalContainsTheInstantForAnyOffsetDriftAndDelay(long seed) {
        Random random = new Random(seed);
        for (int i = 0; i < 10_000; i++) {
            long start = random.nextLong();
            long origin = random.nextLong();
            double rate = 1 + (random.nextDouble() - 0.5) / 1_000;
            LongUnaryOperator broker = time -> origin + (long) ((time - start) * rate);
            ClockReading reading = read(start, broker, random);
            long instant = reading.receivedNanos() + random.nextLong(3_000 * MILLI);

            assertThat(broker.applyAsLong(instant) - reading.earliest(instant)).isNotNegative();
            assertThat(reading.latest(instant) - broker.applyAsLong(instant)).isNotNegative();
            assertThat(reading.agreesWith(read(instant + random.nextLong(300_000 * MILLI), broker, random)))
                    .isTrue();
        }
    }

    @Test
    void writesWaitForTheRoundTripAndTwoMilliseconds() {
        ClockReading reading = new ClockReading(0, 3 * MILLI, 77);

        assertThat(reading.latest(500 * MILLI) - reading.earliest(500 * MILLI)).isEqualTo(5 * MILLI);
    }

    @Test
    void slowReadingsAreRepeatedAndTheFastestIsUsed() {
        ItemResult<ClockReading> failed =
                ItemResult.failed(Fault.of(ErrorCode.DEADLINE_EXCEEDED, "broker", "no response"));
        Map<Integer, Iterator<ItemResult<ClockReading>>> responses = Map.of(
                1, List.of(taking(50)).iterator(),
                2, List.of(taking(900), taking(3)).iterator(),
                3, List.of(taking(400), taking(80), taking(300), taking(90)).iterator(),
                4, List.of(taking(70), failed).iterator(),
                5, List.of(failed).iterator());

        var fastest = ClockReading.fastest(
                responses.keySet(),
                brokers -> brokers.stream()
                        .collect(Collectors.toMap(
                                broker -> broker,
                                broker -> requireNonNull(responses.get(broker)).next())));

        assertThat(ItemResult.succeeded(fastest).values())
                .extracting(reading -> reading.receivedNanos() / MILLI)
                .containsExactly(50L, 3L, 80L, 70L);
        assertThat(fastest.get(5)).isSameAs(failed);
        assertThat(responses.values()).noneMatch(Iterator::hasNext);
    }

    private static ItemResult<ClockReading> taking(long millis) {
        return ItemResult.of(new ClockReading(0, millis * MILLI, 0));
    }

    @Test
    void aClockThatStoodStillOnEitherSideContradictsTheReading() {
        ClockReading reading = new ClockReading(0, MILLI, 0);

        assertThat(reading.agreesWith(new ClockReading(500 * MILLI, 501 * MILLI, 500 * MILLI)))
                .isTrue();
        assertThat(reading.agreesWith(new ClockReading(500 * MILLI, 501 * MILLI, 490 * MILLI)))
                .isFalse();
        assertThat(reading.agreesWith(new ClockReading(500 * MILLI, 501 * MILLI, 510 * MILLI)))
                .isFalse();
    }
}
