package io.millrace.broker.ops;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.access.Caller;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.ops.History.Name;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

class HistoryTest {
    private static final Name LAG = new Name("lag", Namespace.DEFAULT.qualify("a"));
    private static final Name SIZE = new Name("size", Namespace.DEFAULT.qualify("a"));

    private final History history = new History();

    private double[] values(Name name, int samples) {
        return history.look(Caller.BROKER, name::equals, samples)
                .series()
                .get(0)
                .values();
    }

    @Test
    void givesTheNewestLastAndWhatWasNotKnownAsNoNumber() {
        history.take(1, Map.of(LAG, 1.0));
        history.take(2, Map.of(SIZE, 7.0));
        history.take(3, Map.of(LAG, 3.0, SIZE, 8.0));
        assertThat(values(LAG, 0)).containsExactly(1.0, Double.NaN, 3.0);
        assertThat(values(SIZE, 2)).containsExactly(7.0, 8.0);
        assertThat(history.look(Caller.BROKER, any -> true, 1).newestMillis()).isEqualTo(3);
    }

    @Test
    void keepsAnHourAndForgetsWhatIsGone() {
        history.take(0, Map.of(LAG, 1.0));
        for (int i = 1; i < History.SAMPLES; i++) {
            history.take(i, Map.of(SIZE, (double) i));
        }
        assertThat(values(LAG, 0)).hasSize(History.SAMPLES).startsWith(1.0);
        history.take(History.SAMPLES, Map.of(SIZE, 0.0));
        assertThat(history.look(Caller.BROKER, LAG::equals, 0).series()).isEmpty();
        assertThat(values(SIZE, 0))
                .hasSize(History.SAMPLES)
                .startsWith(1.0, 2.0)
                .endsWith(0.0);
    }

    @Test
    void isBounded() {
        Map<Name, Double> many = new HashMap<>();
        for (int i = 0; i < History.MAX_SERIES + 10; i++) {
            many.put(new Name("lag" + i % 5, Namespace.DEFAULT.qualify(Integer.toString(i))), 1.0);
        }
        history.take(1, many);
        history.take(2, many);
        assertThat(history.look(Caller.BROKER, any -> true, 0).series()).hasSize(History.MAX_SERIES);
    }

    @Test
    void manyTopicsKeepTheirNewestValuesAndLeaveRoomForOtherMetrics() {
        Map<Name, Double> many = new HashMap<>();
        for (int i = 0; i < 10_000; i++) {
            many.put(new Name("size", Namespace.DEFAULT.qualify(Integer.toString(i))), 1.0);
        }
        history.take(1, many);
        many.put(LAG, 2.0);
        history.take(2, many);
        assertThat(values(LAG, 0)).containsExactly(Double.NaN, 2.0);
        assertThat(history.look(Caller.BROKER, any -> true, 1).series()).hasSize(10_001);
        assertThat(history.look(Caller.BROKER.in(new Namespace("other")), any -> true, 1)
                        .series())
                .isEmpty();
    }
}
