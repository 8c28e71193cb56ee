package io.millrace.broker.manage;

import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Parallel;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.common.Faults;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Queries all brokers of the cluster concurrently. Thread safe.
 *
 * @param isReachable selects the brokers to query. One that hangs would delay every survey
 */
public record BrokerSurvey(Supplier<ClusterImage> image, Router router, IntPredicate isReachable, LongSupplier nanos) {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** @param missing the brokers that failed, did not respond in time, or may not be queried yet */
    record Answers<T>(List<T> values, List<Integer> missing) {}

    /** Returns the deadline of a call that starts now. */
    long deadlineNanos() {
        return nanos.getAsLong() + TIMEOUT.toNanos();
    }

    List<Integer> members() {
        return image.get().brokers().values().stream()
                .filter(broker -> broker.state() != BrokerEntry.State.REMOVED)
                .map(BrokerEntry::id)
                .sorted()
                .toList();
    }

    /** The calls are formats 3, so until the cluster is finalized only this broker answers them. */
    void checkAvailable(int broker) {
        checkReachable(broker);
        if (!router.isLocal(broker)) {
            Formats.require(Formats.THIRD, image.get(), "Querying broker " + broker + " through another broker");
        }
    }

    private void checkReachable(int broker) {
        if (!isReachable.test(broker)) {
            throw Faults.unavailable("broker/" + broker, "The broker is unreachable.");
        }
    }

    /** Blocks until the question to each broker, including this one, has ended. */
    <T> Answers<T> run(Function<Integer, List<T>> question) {
        return run(this::checkAvailable, question);
    }

    /** As {@link #run}, also before the cluster is finalized. A broker of an older release is then missing. */
    <T> Answers<T> runInAnyFormats(Function<Integer, List<T>> question) {
        return run(this::checkReachable, question);
    }

    private <T> Answers<T> run(IntConsumer check, Function<Integer, List<T>> question) {
        List<Integer> brokers = members();
        List<ItemResult<List<T>>> results = Parallel.each(brokers, broker -> {
            check.accept(broker);
            return question.apply(broker);
        });
        List<T> values = new ArrayList<>();
        List<Integer> missing = new ArrayList<>();
        for (int i = 0; i < brokers.size(); i++) {
            if (results.get(i).fault() == null) {
                values.addAll(results.get(i).get());
            } else {
                missing.add(brokers.get(i));
            }
        }
        return new Answers<>(values, missing);
    }
}
