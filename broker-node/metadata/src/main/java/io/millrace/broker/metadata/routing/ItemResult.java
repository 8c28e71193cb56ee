package io.millrace.broker.metadata.routing;

import com.google.common.collect.Maps;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The value or the fault of one item of a request. The fault of one item does not affect the others. Immutable. */
public final class ItemResult<T> {
    private final @Nullable T value;
    private final @Nullable Fault fault;

    /** The exception that carried the fault, which has its cause, or null if the fault was never thrown. */
    private final @Nullable FaultException thrown;

    private ItemResult(@Nullable T value, @Nullable Fault fault, @Nullable FaultException thrown) {
        this.thrown = thrown;
        this.value = value;
        this.fault = fault;
    }

    public static <T> ItemResult<T> of(T value) {
        return new ItemResult<>(value, null, null);
    }

    public static <T> ItemResult<T> failed(Fault fault) {
        return new ItemResult<>(null, fault, null);
    }

    static <T> ItemResult<T> failed(FaultException thrown) {
        return new ItemResult<>(null, thrown.fault(), thrown);
    }

    /** Runs a step, and returns its value or the fault that it throws. */
    public static <T> ItemResult<T> attempt(Supplier<T> step) {
        try {
            return of(step.get());
        } catch (FaultException e) {
            return failed(e.fault());
        }
    }

    /** Runs a step for each item, one after the other. */
    public static <A, T> List<ItemResult<T>> each(List<A> items, Function<A, T> step) {
        return items.stream().map(item -> attempt(() -> step.apply(item))).toList();
    }

    /**
     * Runs one step for all items that have not failed. The others keep their faults and their positions in the list.
     *
     * @param step returns one result for each value, in the same order
     */
    public static <A, T> List<ItemResult<T>> together(
            List<ItemResult<A>> items, Function<List<A>, List<ItemResult<T>>> step) {
        List<A> values = items.stream()
                .filter(item -> item.fault == null)
                .map(ItemResult::get)
                .toList();
        Iterator<ItemResult<T>> results = (values.isEmpty() ? List.<ItemResult<T>>of() : step.apply(values)).iterator();
        return items.stream()
                .map(item -> item.fault == null ? results.next() : ItemResult.<T>failed(item.fault))
                .toList();
    }

    /** Returns the values of the items that have succeeded, in the same order. */
    public static <I, T> Map<I, T> succeeded(Map<I, ItemResult<T>> results) {
        return new LinkedHashMap<>(
                Maps.transformValues(Maps.filterValues(results, one -> one.fault == null), ItemResult::get));
    }

    /** Returns the values of all items in the same order, or throws the first fault. */
    public static <I, T> Map<I, T> orThrow(Map<I, ItemResult<T>> results) {
        return new LinkedHashMap<>(Maps.transformValues(results, ItemResult::get));
    }

    /** Runs the next step, unless this one has failed. */
    public <R> ItemResult<R> then(Function<T, R> step) {
        return fault == null ? attempt(() -> step.apply(get())) : asFailure();
    }

    /** Returns the fault of this failed item as a result of another type. */
    <R> ItemResult<R> asFailure() {
        return new ItemResult<>(null, Objects.requireNonNull(fault), thrown);
    }

    /** @throws FaultException if the item has failed */
    public T get() {
        if (fault != null) {
            throw thrown == null ? fault.asException() : thrown;
        }
        return Objects.requireNonNull(value);
    }

    /** Returns null if the item has succeeded. */
    public @Nullable Fault fault() {
        return fault;
    }
}
