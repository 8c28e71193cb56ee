package io.millrace.broker.forward;

import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.millrace.error.FaultException;
import io.millrace.v1.ErrorDetail;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;

/** Sends one call to all leaders of its parts at the same time. Immutable. */
record Scatter<Q, A, I, R>(
        SplitCall<Q, A, I, R> split, Leaders leaders, Outcomes outcomes, Traffic traffic, LongSupplier nanos) {
    /**
     * Executes the call, and blocks for up to the deadline. A fault of the whole call is thrown if this broker answers
     * all parts. Otherwise it becomes the error of each part.
     */
    A call(Q request, long deadlineNanos, Function<Q, A> here) {
        List<I> parts = split.parts().apply(request);
        Map<Integer, List<Integer>> byLeader = Forwarding.byLeader(parts, part -> {
            SplitCall.Spot spot = split.spot().apply(part);
            return leaders.of(null, Origin.currentNamespace().qualify(spot.topic()), spot.partition());
        });
        if (byLeader.isEmpty() || (byLeader.size() == 1 && byLeader.containsKey(Leaders.HERE))) {
            return answer(split.results().apply(here.apply(request)));
        }
        Map<Integer, CompletableFuture<List<R>>> asked = new TreeMap<>();
        byLeader.forEach((broker, indexes) -> {
            if (broker != Leaders.HERE) {
                asked.put(broker, ask(broker, request, pick(parts, indexes), deadlineNanos));
            }
        });
        List<Integer> own = byLeader.get(Leaders.HERE);
        if (own != null) {
            List<I> ownParts = pick(parts, own);
            asked.put(Leaders.HERE, CompletableFuture.completedFuture(ownResults(here, request, ownParts)));
        }
        Map<Integer, R> results = new TreeMap<>();
        asked.forEach((broker, answered) -> {
            // Each call ends by its own deadline.
            List<R> of = answered.join();
            List<Integer> indexes = byLeader.getOrDefault(broker, List.of());
            for (int i = 0; i < indexes.size(); i++) {
                results.put(indexes.get(i), of.get(i));
            }
        });
        return answer(results.values());
    }

    private A answer(Collection<R> results) {
        return split.answer().apply(results.stream().map(this::plain).toList());
    }

    private List<R> ownResults(Function<Q, A> here, Q request, List<I> parts) {
        try {
            return split.results().apply(here.apply(split.with().apply(request, parts)));
        } catch (FaultException e) {
            return failed(parts, outcomes.of(e.fault()));
        }
    }

    private static <I> List<I> pick(List<I> parts, List<Integer> indexes) {
        return indexes.stream().map(parts::get).toList();
    }

    private R plain(R result) {
        ErrorDetail error = split.error().apply(result);
        return error.hasLeader() ? split.withError().apply(result, Outcomes.withoutLeader(error)) : result;
    }

    private List<R> failed(List<I> parts, ErrorDetail error) {
        return parts.stream().map(part -> split.failed().apply(part, error)).toList();
    }

    /** Sends parts to a broker. The future does not fail. */
    private CompletableFuture<List<R>> ask(int broker, Q request, List<I> parts, long deadlineNanos) {
        CompletableFuture<List<R>> answered = new CompletableFuture<>();
        SendTracker departure = new SendTracker();
        Q own = split.with().apply(request, parts);
        try {
            var call = leaders.call(
                    broker,
                    Leaders.Use.WRITE,
                    split.method(),
                    departure
                            .watched(Origin.with(Origin.current(), CallOptions.DEFAULT))
                            .withDeadlineAfter(deadlineNanos - nanos.getAsLong(), TimeUnit.NANOSECONDS));
            traffic.passedOn((MessageLite) own);
            ClientCalls.asyncUnaryCall(call, own, new StreamObserver<A>() {
                @Override
                public void onNext(A answer) {
                    traffic.passedBack((MessageLite) answer);
                    List<R> results = split.results().apply(answer);
                    answered.complete(
                            results.size() == parts.size()
                                    ? results
                                    : failed(parts, outcomes.failed(broker, Status.INTERNAL, null, split.isWrite())));
                }

                @Override
                public void onError(Throwable failure) {
                    traffic.failed();
                    answered.complete(failed(
                            parts,
                            outcomes.failed(
                                    broker,
                                    Status.fromThrowable(failure),
                                    Status.trailersFromThrowable(failure),
                                    split.isWrite() && departure.isPossible())));
                }

                @Override
                public void onCompleted() {}
            });
        } catch (FaultException e) {
            answered.complete(failed(parts, outcomes.of(e.fault())));
        }
        return answered;
    }
}
