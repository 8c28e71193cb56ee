package io.millrace.record;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ReservedHeadersTest {
    private static @Nullable String problem(String name, String value) {
        return ReservedHeaders.problem(name, value.getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void saysWhatFormIsWanted() {
        assertThat(problem(ReservedHeaders.DELAY_MILLIS, "10s"))
                .isEqualTo("millrace-delay-millis must be a whole number of milliseconds from 0 to 31622400000");
        assertThat(problem(ReservedHeaders.TTL_MILLIS, "1h")).contains("milliseconds");
        assertThat(problem(ReservedHeaders.TTL_MILLIS, "99999999999")).contains("milliseconds");
        assertThat(problem(ReservedHeaders.PRIORITY, "99"))
                .isEqualTo("millrace-priority must be a whole number from 0 to 31");
        assertThat(problem(ReservedHeaders.DELAY_MILLIS, "10000")).isNull();
        assertThat(problem(ReservedHeaders.PRIORITY, "31")).isNull();
        assertThat(problem(ReservedHeaders.MESSAGE_ID, "x")).isNull();
    }

    @Test
    void aRepeatedHeaderMustHaveOneValue() {
        RecordHeader one = new RecordHeader(ReservedHeaders.PRIORITY, new byte[] {'1'});
        RecordHeader two = new RecordHeader(ReservedHeaders.PRIORITY, new byte[] {'2'});

        assertThat(ReservedHeaders.problem(List.of(one, one), false)).isNull();
        assertThat(ReservedHeaders.problem(List.of(one, two), false))
                .isEqualTo("millrace-priority must have only one value");
    }

    private static List<RecordHeader> header(String name, String value) {
        return List.of(
                new RecordHeader("other", new byte[] {1}),
                new RecordHeader(name, value.getBytes(StandardCharsets.US_ASCII)));
    }

    private static int priority(String value) {
        return ReservedHeaders.priority(header(ReservedHeaders.PRIORITY, value));
    }

    private static long due(String value) {
        return ReservedHeaders.dueMillis(5, header(ReservedHeaders.DELAY_MILLIS, value));
    }

    @Test
    void readsNumbersAndTakesWhatIsNoneForNothing() {
        assertThat(priority("31")).isEqualTo(31);
        assertThat(priority("0")).isZero();
        assertThat(List.of("32", "-1", "", "high", "1.5", "99999999999999999999"))
                .allMatch(value -> priority(value) == 0);
        assertThat(ReservedHeaders.priority(List.of(new RecordHeader(ReservedHeaders.PRIORITY, null))))
                .isZero();
        assertThat(due("10")).isEqualTo(15);
        assertThat(due("31622400000")).isEqualTo(31_622_400_005L);
        assertThat(List.of("31622400001", "-1", "", "soon")).allMatch(value -> due(value) == 0);
        assertThat(ReservedHeaders.dueMillis(5, List.of())).isZero();
        assertThat(ReservedHeaders.expiryMillis(5, header(ReservedHeaders.TTL_MILLIS, "0")))
                .isEqualTo(5);
        assertThat(ReservedHeaders.expiryMillis(5, header(ReservedHeaders.TTL_MILLIS, "x")))
                .isEqualTo(Long.MAX_VALUE);
    }
}
