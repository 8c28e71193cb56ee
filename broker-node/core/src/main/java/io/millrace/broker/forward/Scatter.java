package io.millrace.broker.forward;

import com.google.protobuf.MessageLite;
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
import java.util.function.Function;

/** Sends one call to all leaders of its parts at the same time. Immutable. */
record Scatter<Q, A, I, R>(SplitCall<Q, A, I, R> split, Forwarding forwarding) {
    /**
     * Executes the call, and blocks for up to the deadline. A fault of the whole call is thrown if this broker answers
     * all parts. Otherwise it becomes the error of each part.
     */
    A call(Q request, long deadlineNanos, Function<Q, A> here) {
        List<I> parts = split.parts().apply(request);
        Map<Integer, List<Integer>> byLeader = Forwarding.byLeader(parts, part -> {
            SplitCall.Spot spot = split.spot().apply(part);
            return forwarding.leader(null, Origin.currentNamespace().qualify(spot.topic()), spot.partition());
        });
        if (byLeader.isEmpty() || (byLeader.size() == 1 && byLeader.containsKey(Forwarding.HERE))) {
            return answer(split.results().apply(here.apply(request)));
        }
        Map<Integer, CompletableFuture<List<R>>> asked = new TreeMap<>();
        byLeader.forEach((broker, indexes) -> {
            if (broker != Forwarding.HERE) {
                asked.put(broker, send(broker, request, pick(parts, indexes), deadlineNanos));
            }
        });
        List<Integer> own = byLeader.get(Forwarding.HERE);
        if (own != null) {
            List<I> ownParts = pick(parts, own);
            asked.put(Forwarding.HERE, CompletableFuture.completedFuture(ownResults(here, request, ownParts)));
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
            return failed(parts, forwarding.outcomes().of(e.fault()));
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
    private CompletableFuture<List<R>> send(int broker, Q request, List<I> parts, long deadlineNanos) {
        CompletableFuture<List<R>> answered = new CompletableFuture<>();
        SendTracker sending = new SendTracker();
        Q own = split.with().apply(request, parts);
        try {
            var call = forwarding.newCall(broker, split.method(), sending, deadlineNanos);
            forwarding.traffic().requestSent((MessageLite) own);
            ClientCalls.asyncUnaryCall(call, own, new StreamObserver<A>() {
                @Override
                public void onNext(A answer) {
                    forwarding.traffic().responseReceived((MessageLite) answer);
                    List<R> results = split.results().apply(answer);
                    answered.complete(
                            results.size() == parts.size()
                                    ? results
                                    : failed(
                                            parts,
                                            forwarding
                                                    .outcomes()
                                                    .failed(broker, Status.INTERNAL, null, split.isWrite())));
                }

                @Override
                public void onError(Throwable failure) {
                    forwarding.traffic().failed();
                    answered.complete(failed(
                            parts,
                            forwarding
                                    .outcomes()
                                    .failed(
                                            broker,
                                            Status.fromThrowable(failure),
                                            Status.trailersFromThrowable(failure),
                                            split.isWrite() && sending.isPossible())));
                }

                @Override
                public void onCompleted() {}
            });
        } catch (FaultException e) {
            answered.complete(failed(parts, forwarding.outcomes().of(e.fault())));
        }
        return answered;
    }
}
