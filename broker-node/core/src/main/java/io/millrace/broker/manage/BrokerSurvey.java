package io.millrace.broker.manage;

import com.google.common.collect.Maps;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.protocol.Faults;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;

/**
 * Collects a list from all brokers, and names those that are missing from it. Thread safe.
 *
 * @param endNanos the time by which all calls must have ended, if the client has a deadline
 */
public record BrokerSurvey(Router router, OptionalLong endNanos) {
    /** The timeout for a client without a deadline. Each call to a broker still has its own. */
    public static final Duration NO_TIMEOUT = Duration.ofDays(1);

    private static final long MAX_MARGIN_NANOS = Duration.ofSeconds(1).toNanos();
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** @param missing the brokers that failed, or did not respond in time */
    record Answers<T>(List<T> values, List<Integer> missing) {}

    /** Creates a survey without an end. */
    public BrokerSurvey(Router router) {
        this(router, OptionalLong.empty());
    }

    /** Returns how much of its remaining time a request may wait, so that a partial result still reaches its sender. */
    public static Duration withoutMargin(long remainingNanos) {
        return Duration.ofNanos(remainingNanos - Math.min(MAX_MARGIN_NANOS, remainingNanos / 4));
    }

    /** Returns a survey that ends this long from now. */
    BrokerSurvey within(Duration timeout) {
        return new BrokerSurvey(router, OptionalLong.of(router.deadline(timeout)));
    }

    /** Returns the deadline of a call that starts now. */
    long deadlineNanos() {
        return Math.min(router.deadline(TIMEOUT), endNanos.orElse(Long.MAX_VALUE));
    }

    void checkReachable(int broker) {
        if (!router.isReachable(broker)) {
            throw Faults.unavailable("broker/" + broker, "The broker is unreachable.");
        }
    }

    /** Blocks until the question to each broker, including this one, has ended. */
    <T> Answers<T> run(Router.Call<List<T>> question) {
        var results = router.await(
                deadlineNanos(),
                scope -> router.atEveryBroker(scope, router.members(), to -> {
                    checkReachable(to.broker());
                    return question.start(to);
                }));
        return new Answers<>(
                ItemResult.succeeded(results).values().stream()
                        .flatMap(List::stream)
                        .toList(),
                List.copyOf(
                        Maps.filterValues(results, one -> one.fault() != null).keySet()));
    }
}
