package io.millrace.broker.admission;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.access.Caller;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class HeapPressureTest {
    private static final int MIB = 1 << 20;

    private final Admission admission = new Admission(128 * MIB, 128 * MIB, Duration.ofSeconds(30));
    private final HeapPressure pressure = admission.pressure();
    private double live;
    private double garbage;
    private int collections;

    private void check(long times, double nowLive, double nowGarbage) {
        live = nowLive;
        garbage = nowGarbage;
        for (int i = 0; i < times; i++) {
            pressure.check(() -> live + garbage, () -> {
                garbage = 0;
                collections++;
            });
        }
    }

    private long limitOfFullState() {
        return pressure.limit(100, 100);
    }

    @Test
    void aBrokerWithLittleStateRequestsNoCollection() {
        assertThat(pressure.limit(100, 25)).isEqualTo(100);
        check(10, 0.1, 0.8);
        assertThat(collections).isZero();
    }

    @Test
    void garbageLowersNoLimit() {
        assertThat(limitOfFullState()).isEqualTo(100);
        check(10, 0.65, 0.2);
        assertThat(limitOfFullState()).isEqualTo(100);
        assertThat(collections).isOne();
    }

    @Test
    void limitsAreLowUntilACollectionFindsRoom() {
        assertThat(limitOfFullState()).isEqualTo(100);
        check(HeapPressure.CONFIRM_CHECKS, 0.85, 0);
        assertThat(limitOfFullState()).isEqualTo(25);
        assertThat(collections).isOne();

        // The clients have left, and an idle JVM collects nothing by itself.
        check(1, 0.1, 0.75);
        assertThat(limitOfFullState()).isEqualTo(100);
    }

    @Test
    void requestsOfEverySizeStillPassButFewerLargeOnes() {
        assertThat(limitOfFullState()).isEqualTo(100);
        check(1, 0.85, 0);

        assertThat(admission.tryAdmit(Caller.BROKER, Lane.APPEND, 16 * MIB)).isNotNull();
        assertThat(admission.tryAdmit(Caller.BROKER, Lane.APPEND, 100)).isNotNull();
        assertThat(admission.tryAdmit(Caller.BROKER, Lane.APPEND, 16 * MIB)).isNull();
        check(1, 0.1, 0);
        assertThat(admission.tryAdmit(Caller.BROKER, Lane.APPEND, 16 * MIB)).isNotNull();
    }
}
