package io.millrace.broker.manage;

import com.google.common.collect.Maps;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.common.Faults;
import java.time.Duration;
import java.util.List;
import java.util.function.IntConsumer;

/** Collects a list from all brokers, and names those that are missing from it. Thread safe. */
public record BrokerSurvey(Router router) {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** @param missing the brokers that failed, did not respond in time, or may not be queried yet */
    record Answers<T>(List<T> values, List<Integer> missing) {}

    /** Returns the deadline of a call that starts now. */
    long deadlineNanos() {
        return router.deadline(TIMEOUT);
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
