package io.millrace.broker.admission;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.access.Caller;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HeapPressureTest {
    private static final int MIB = 1 << 20;

    private final Admission admission = new Admission(128 * MIB, 128 * MIB, Duration.ofSeconds(30));
    private final HeapPressure pressure = admission.pressure();
    private final Heap heap = new Heap();

    private static final class Heap implements OldGeneration {
        double live;
        double garbage;
        boolean isIncremental;
        int requestsToIgnore;
        int requests;
        long full;
        long partial;

        @Override
        public double usage() {
            return live + garbage;
        }

        @Override
        public void collect() {
            if (++requests > requestsToIgnore && !isIncremental) {
                garbage = 0;
                full++;
            }
        }

        @Override
        public boolean isIncremental() {
            return isIncremental;
        }

        @Override
        public long fullCollections() {
            return full;
        }

        @Override
        public long partialCollections() {
            return partial;
        }
    }

    private void check(long times, double live, double garbage) {
        heap.live = live;
        heap.garbage = garbage;
        for (int i = 0; i < times; i++) {
            pressure.check(heap);
        }
    }

    private long limitOfFullState() {
        return pressure.limit(100, 100);
    }

    @Test
    void aBrokerWithLittleStateRequestsNoCollection() {
        assertThat(pressure.limit(100, 25)).isEqualTo(100);
        check(10, 0.1, 0.8);
        assertThat(heap.requests).isZero();
    }

    @Test
    void garbageLowersNoLimit() {
        assertThat(limitOfFullState()).isEqualTo(100);
        check(10, 0.65, 0.2);
        assertThat(limitOfFullState()).isEqualTo(100);
        assertThat(heap.requests).isOne();
    }

    @Test
    void anIgnoredRequestLowersNoLimitAndIsRepeated() {
        assertThat(limitOfFullState()).isEqualTo(100);
        heap.requestsToIgnore = 3;
        check(3, 0.1, 0.75);
        assertThat(limitOfFullState()).isEqualTo(100);

        check(1, 0.75, 0.1);
        assertThat(limitOfFullState()).isEqualTo(25);
    }

    @Test
    void garbageThatIsOnlyMarkedLowersNoLimit() {
        assertThat(limitOfFullState()).isEqualTo(100);
        heap.isIncremental = true;
        check(2 * HeapPressure.CONFIRM_CHECKS, 0.4, 0.45);
        assertThat(limitOfFullState()).isEqualTo(100);

        for (int i = 0; i < HeapPressure.PARTIAL_COLLECTIONS; i++) {
            heap.partial++;
            check(1, 0.4, 0.45 - 0.03 * i);
            assertThat(limitOfFullState()).isEqualTo(100);
        }
        assertThat(heap.requests).isOne();

        // The collections for the first request say nothing about later garbage.
        check(10, 0.4, 0.45);
        assertThat(limitOfFullState()).isEqualTo(100);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aHeapThatStaysFullAfterTheMarkingLowersTheLimits(boolean endsInFullCollection) {
        assertThat(limitOfFullState()).isEqualTo(100);
        heap.isIncremental = true;
        check(1, 0.85, 0);
        if (endsInFullCollection) {
            heap.full++;
        } else {
            heap.partial += HeapPressure.PARTIAL_COLLECTIONS;
        }
        check(1, 0.85, 0);
        assertThat(limitOfFullState()).isEqualTo(25);
    }

    @Test
    void theCollectionsOfThisJvmAreCounted() {
        OldGeneration old = OldGeneration.ofThisJvm();
        long before = old.fullCollections() + old.partialCollections();
        await().until(() -> {
            old.collect();
            return old.fullCollections() + old.partialCollections() > before;
        });
        assertThat(old.usage()).isStrictlyBetween(0.0, 1.0);
    }

    @Test
    void limitsAreLowUntilACollectionFindsRoom() {
        assertThat(limitOfFullState()).isEqualTo(100);
        check(HeapPressure.CONFIRM_CHECKS, 0.85, 0);
        assertThat(limitOfFullState()).isEqualTo(25);
        assertThat(heap.requests).isOne();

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
