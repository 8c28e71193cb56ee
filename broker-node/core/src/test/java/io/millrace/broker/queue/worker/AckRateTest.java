package io.millrace.broker.queue.worker;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class AckRateTest {
    private static final long WINDOW = AckRate.WINDOW.toNanos();

    private final AckRate rate = new AckRate();

    /** Acks at a steady rate for ten windows, from a negative time on. Returns the size of a delivery at the end. */
    private int sizeAfter(int acksInWindow) {
        for (long i = -5L * acksInWindow; i < 5L * acksInWindow; i++) {
            rate.acked(1, Math.floorDiv(i * WINDOW, acksInWindow));
        }
        return rate.deliverySize(5 * WINDOW);
    }

    @Test
    void aNewWorkerGetsItsShareOnly() {
        assertThat(rate.deliverySize(7 * WINDOW)).isZero();
    }

    @Test
    void aSlowWorkerGetsItsShareOnly() {
        assertThat(sizeAfter(3)).isOne();
    }

    @Test
    void aDeliveryLastsForHalfAWindow() {
        assertThat(sizeAfter(80)).isEqualTo(40);
    }

    @Test
    void aDeliveryIsBounded() {
        assertThat(sizeAfter(10_000)).isEqualTo(AckRate.MAX_DELIVERY);
    }

    @Test
    void aPauseEndsLargeDeliveries() {
        assertThat(sizeAfter(1_000)).isPositive();
        assertThat(rate.deliverySize(6 * WINDOW)).isZero();
    }
}
