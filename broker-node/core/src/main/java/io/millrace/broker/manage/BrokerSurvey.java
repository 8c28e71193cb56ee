package io.millrace.broker.manage;

import io.millrace.broker.leader.LeaderClient;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Parallel;
import io.millrace.common.Faults;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Queries all brokers of the cluster concurrently. Thread safe.
 *
 * @param isReachable selects the brokers to query. One that hangs would delay every survey
 */
public record BrokerSurvey(
        Supplier<ClusterImage> image, LeaderClient leaders, IntPredicate isReachable, LongSupplier nanos) {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** @param missing the brokers that failed, or did not respond in time */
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

    void checkReachable(int broker) {
        if (!isReachable.test(broker)) {
            throw Faults.unavailable("broker/" + broker, "The broker is unreachable.");
        }
    }

    /** Blocks until the question to each broker, including this one, has ended. */
    <T> Answers<T> run(Function<Integer, List<T>> question) {
        List<Integer> brokers = members();
        List<ItemResult<List<T>>> results = Parallel.each(brokers, broker -> {
            checkReachable(broker);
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
