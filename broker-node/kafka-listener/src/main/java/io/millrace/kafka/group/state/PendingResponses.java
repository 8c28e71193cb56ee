package io.millrace.kafka.group.state;

import io.millrace.kafka.fault.KafkaError;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Numbers the states of a {@link ConsumerGroup}, and delays each response until the state that it shows is stored. If a
 * write fails, its responses fail and the state is written again: to the members, those responses were lost.
 */
final class PendingResponses {
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final Deque<Pending> pending = new ArrayDeque<>();
    private int generation;
    private int storedGeneration;
    private boolean isChanged;
    private long retryAt = Long.MAX_VALUE;

    private record Pending(int generation, Action.Response response) {}

    PendingResponses(int generation) {
        this.generation = generation;
        this.storedGeneration = generation;
    }

    int generation() {
        return generation;
    }

    int storedGeneration() {
        return storedGeneration;
    }

    long retryAt() {
        return retryAt;
    }

    boolean isStored() {
        return !isChanged && storedGeneration == generation;
    }

    /** Notes a change of the state, whose generation will be above {@code floor}. */
    void changed(int floor) {
        isChanged = true;
        generation = Math.max(generation, floor);
    }

    /** Returns the actions at the end of an event. */
    List<Action> flush(Supplier<ConsumerSnapshot> state, Action.@Nullable Response response, long now) {
        List<Action> actions = new ArrayList<>();
        boolean hasFailed = retryAt != Long.MAX_VALUE;
        if (isChanged || retryAt <= now || (hasFailed && response != null)) {
            isChanged = false;
            retryAt = Long.MAX_VALUE;
            generation++;
            actions.add(new Action.Store(generation, state.get()));
        }
        if (response != null && isStored()) {
            actions.add(response);
        } else if (response != null) {
            pending.add(new Pending(generation, response));
        }
        return actions;
    }

    List<Action> stored(long number, short error, long now) {
        if (error == KafkaError.NONE) {
            storedGeneration = Math.max(storedGeneration, (int) number);
        } else if (number == generation) {
            retryAt = now + RETRY_NANOS;
        }
        List<Action> actions = new ArrayList<>();
        while (!pending.isEmpty() && pending.element().generation() <= number) {
            Action.Response response = pending.remove().response();
            actions.add(error == KafkaError.NONE ? response : response.withError(KafkaError.NOT_COORDINATOR));
        }
        return actions;
    }
}
