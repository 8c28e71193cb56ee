package io.millrace.broker.manage;

import com.google.common.collect.Maps;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.protocol.Faults;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.IntConsumer;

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

    /** @param missing the brokers that failed, did not respond in time, or may not be queried yet */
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

    /** The calls are formats 3, so until the cluster is finalized only this broker answers them. */
    void checkAvailable(int broker) {
        checkReachable(broker);
        if (!router.isLocal(broker)) {
            Formats.require(Formats.THIRD, router.image(), "Querying broker " + broker + " through another broker");
        }
    }

    private void checkReachable(int broker) {
        if (!router.isReachable(broker)) {
            throw Faults.unavailable("broker/" + broker, "The broker is unreachable.");
        }
    }

    /** Blocks until the question to each broker, including this one, has ended. */
    <T> Answers<T> run(Router.Call<List<T>> question) {
        return run(this::checkAvailable, question);
    }

    /** As {@link #run}, also before the cluster is finalized. A broker of an older release is then missing. */
    <T> Answers<T> runInAnyFormats(Router.Call<List<T>> question) {
        return run(this::checkReachable, question);
    }

    private <T> Answers<T> run(IntConsumer check, Router.Call<List<T>> question) {
        var results = router.await(
                deadlineNanos(),
                scope -> router.atEveryBroker(scope, router.members(), to -> {
                    check.accept(to.broker());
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
