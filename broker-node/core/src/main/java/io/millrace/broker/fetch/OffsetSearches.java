package io.millrace.broker.fetch;

import io.millrace.replication.extent.BlockPendingException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Answers the offset queries of one request. A search by time that lacks an offloaded block is repeated when the block is
 * loaded, and the next queries run meanwhile. It fails at the deadline, and at once during an outage. Used once, by one
 * thread at a time.
 */
public final class OffsetSearches<Q, A> {
    /** Maximum number of searches that wait for blocks. The loads of other readers queue behind theirs. */
    static final int WINDOW = 16;

    private final List<Q> queries;
    private final Function<Q, A> find;
    private final BiFunction<Q, RuntimeException, A> failed;
    private final BooleanSupplier isLate;
    private final List<A> answers = new ArrayList<>();

    /** By the index of a query: completes when it should be repeated. */
    private final Map<Integer, CompletableFuture<?>> waiting = new HashMap<>();

    /**
     * @param find throws as {@link Fetches#tryFind} does
     * @param failed returns the answer for an exception; a later attempt may replace it
     * @param isLate whether the request may wait no longer
     */
    public OffsetSearches(
            List<Q> queries, Function<Q, A> find, BiFunction<Q, RuntimeException, A> failed, BooleanSupplier isLate) {
        this.queries = queries;
        this.find = find;
        this.failed = failed;
        this.isLate = isLate;
    }

    /** Begins on this thread, holds none while blocks load, and continues on the executor. The answers are in order. */
    public CompletableFuture<List<A>> start(Executor executor) {
        return advance()
                ? CompletableFuture.completedFuture(answers)
                : anyDue().thenComposeAsync(due -> start(executor), executor);
    }

    /** Completes within {@link BlockPendingException#RETRY_NANOS}. */
    private CompletableFuture<?> anyDue() {
        return CompletableFuture.anyOf(waiting.values().toArray(CompletableFuture<?>[]::new));
    }

    /** Returns whether all answers are final. */
    private boolean advance() {
        Map.copyOf(waiting).forEach((index, due) -> {
            if (due.isDone()) {
                waiting.remove(index);
                answers.set(index, attempt(index));
            }
        });
        while (answers.size() < queries.size() && waiting.size() < WINDOW) {
            answers.add(attempt(answers.size()));
        }
        return waiting.isEmpty();
    }

    private A attempt(int index) {
        Q query = queries.get(index);
        try {
            return find.apply(query);
        } catch (RuntimeException e) {
            BlockPendingException pending = BlockPendingException.of(e);
            if (pending != null && !pending.isOutage() && !isLate.getAsBoolean()) {
                waiting.put(index, pending.retry());
            }
            return failed.apply(query, e);
        }
    }
}
