package io.millrace.broker.forward;

import io.grpc.MethodDescriptor;
import io.millrace.v1.ErrorDetail;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Defines how a request is split into parts for different leaders, and how their results are combined. A value.
 *
 * @param spot returns the partition of a part
 * @param with returns the request with only these parts
 * @param error returns the error of a result; the default instance if there is none
 * @param failed returns the result of a part without an answer
 * @param isWrite whether the outcome is unknown if there is no answer
 */
public record SplitCall<Q, A, I, R>(
        MethodDescriptor<Q, A> method,
        boolean isWrite,
        Function<Q, List<I>> parts,
        Function<I, Spot> spot,
        BiFunction<Q, List<I>, Q> with,
        Function<A, List<R>> results,
        Function<List<R>, A> answer,
        Function<R, ErrorDetail> error,
        BiFunction<I, ErrorDetail, R> failed,
        BiFunction<R, ErrorDetail, R> withError) {

    /** A partition by its name. */
    public record Spot(String topic, int partition) {}
}
