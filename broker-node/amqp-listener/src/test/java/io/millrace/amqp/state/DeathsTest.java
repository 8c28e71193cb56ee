package io.millrace.amqp.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.amqp.state.Deaths.Death;
import io.millrace.amqp.state.Deaths.Reason;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class DeathsTest {
    private final Map<String, @Nullable Object> headers = new HashMap<>(Map.of("own", 1));

    private void dies(String queue, Reason reason) {
        Death death = new Death(queue, reason, Instant.ofEpochSecond(7), "x", List.of("key"), null);
        headers.putAll(Deaths.after(headers, death));
    }

    private List<String> history() {
        return ((List<?>) headers.getOrDefault("x-death", List.of()))
                .stream()
                        .map(Map.class::cast)
                        .map(one -> one.get("queue") + " " + one.get("reason") + " " + one.get("count"))
                        .toList();
    }

    @Test
    void hasAnEntryForEachQueueAndReason() {
        dies("work", Reason.REJECTED);
        dies("wait", Reason.EXPIRED);
        dies("work", Reason.REJECTED);
        assertThat(history()).containsExactly("work rejected 2", "wait expired 1");
        dies("work", Reason.DELIVERY_LIMIT);
        assertThat(history()).containsExactly("work delivery_limit 1", "work rejected 2", "wait expired 1");
        assertThat(headers)
                .containsEntry("x-first-death-queue", "work")
                .containsEntry("x-first-death-reason", "rejected")
                .containsEntry("x-first-death-exchange", "x")
                .containsEntry("x-last-death-reason", "delivery_limit");
    }

    @Test
    void aLoopWithARejectGoesRound() {
        dies("work", Reason.REJECTED);
        dies("wait", Reason.EXPIRED);
        assertThat(Deaths.isCycle(headers, "work")).isFalse();
        assertThat(Deaths.isCycle(headers, "other")).isFalse();
    }

    @Test
    void aLoopWithoutOneEnds() {
        dies("one", Reason.EXPIRED);
        dies("two", Reason.MAXLEN);
        assertThat(Deaths.isCycle(headers, "one")).isTrue();
        assertThat(Deaths.isCycle(headers, "two")).isTrue();
    }

    @Test
    void whatAClientSentInTheHeaderIsNoError() {
        headers.put("x-death", List.of(1, Map.of("queue", 5, "count", "many")));
        dies("work", Reason.REJECTED);
        assertThat(history()).containsExactly("work rejected 1", "5 null many");
        headers.put("x-death", "text");
        dies("work", Reason.REJECTED);
        assertThat(history()).containsExactly("work rejected 1");
    }
}
