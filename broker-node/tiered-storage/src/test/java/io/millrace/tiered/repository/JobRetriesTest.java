package io.millrace.tiered.repository;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.objects.store.ObjectStoreException;
import io.millrace.objects.store.ObjectStoreException.Kind;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class JobRetriesTest {
    private final JobRetries retries = new JobRetries(() -> true);

    /** Returns a step whose result is the number of its failures. */
    private static Supplier<Integer> failing(Kind kind, int times) {
        AtomicInteger attempts = new AtomicInteger();
        return () -> {
            if (attempts.incrementAndGet() <= times) {
                throw new ObjectStoreException(kind, "attempt " + attempts.get());
            }
            return times;
        };
    }

    @Test
    void aJobThatHasMadeProgressGetsMoreAttemptsForEachStep() {
        assertThatThrownBy(() -> retries.run(failing(Kind.UNAVAILABLE, JobRetries.RETRIES)))
                .hasMessage("attempt " + (JobRetries.FIRST_STEP_RETRIES + 1));

        for (int times : new int[] {JobRetries.FIRST_STEP_RETRIES, JobRetries.RETRIES, JobRetries.RETRIES}) {
            assertThat(retries.run(failing(Kind.UNAVAILABLE, times))).isEqualTo(times);
        }

        assertThatThrownBy(() -> retries.run(failing(Kind.UNAVAILABLE, Integer.MAX_VALUE)))
                .hasMessage("attempt " + (JobRetries.RETRIES + 1));
    }

    @ParameterizedTest
    @EnumSource(value = Kind.class, mode = EnumSource.Mode.EXCLUDE, names = "UNAVAILABLE")
    void aRefusalOrALossIsNotRepeated(Kind kind) {
        assertThatThrownBy(() -> retries.run(failing(kind, 1))).hasMessage("attempt 1");
    }

    @Test
    void aCancelledJobEnds() {
        assertThatThrownBy(() -> JobRetries.whileWanted(() -> false).run(failing(Kind.UNAVAILABLE, 1)))
                .hasMessage("attempt 1");
    }
}
