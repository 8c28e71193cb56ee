package io.millrace.broker.rpc.produce;

import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import io.millrace.v1.ErrorDetail;
import io.millrace.v1.PublishRequest;
import io.millrace.v1.PublishResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * Publishes the records that a split has refused again, once the added partitions exist. The order of a key is kept, because
 * a partition that refuses a record refuses all later ones of the same attempt. Thread safe.
 *
 * @param attempt routes a request by the present partitions, and stores it
 * @param awaitGrowth blocks
 * @param executor may block
 */
record Rerouting(
        Function<PublishRequest, CompletableFuture<PublishResponse>> attempt,
        Runnable awaitGrowth,
        Executor executor,
        Function<Fault, ErrorDetail> details) {
    /** Each growth needs at most two attempts: a broker may hear of a split from a refusal first. */
    private static final int MAX_ATTEMPTS = 8;

    CompletableFuture<PublishResponse> publish(PublishRequest request) {
        return publish(request, MAX_ATTEMPTS);
    }

    private CompletableFuture<PublishResponse> publish(PublishRequest request, int attemptsLeft) {
        CompletableFuture<PublishResponse> first;
        try {
            first = attempt.apply(request);
        } catch (FaultException e) {
            first = CompletableFuture.failedFuture(e); // An atomic request is refused as a whole.
        }
        return first.thenCompose(response -> complete(request, response, attemptsLeft))
                .exceptionallyCompose(failure -> Waiting.faultOf(failure, "").code() == ErrorCode.PARTITION_SPLIT
                        ? again(request, attemptsLeft)
                        : CompletableFuture.failedFuture(failure));
    }

    private CompletableFuture<PublishResponse> complete(
            PublishRequest request, PublishResponse response, int attemptsLeft) {
        List<Integer> refused = new ArrayList<>();
        for (int i = 0; i < response.getResultsCount(); i++) {
            if (response.getResults(i).getError().getCodeValue() == ErrorCode.PARTITION_SPLIT.number()) {
                refused.add(i);
            }
        }
        if (refused.isEmpty()) {
            return CompletableFuture.completedFuture(response);
        }
        // A numbered request is routed as a whole, so that a retry by the client forms the same batches.
        boolean isWhole = !request.getProducer().isEmpty();
        PublishRequest rest = isWhole
                ? request
                : request.toBuilder()
                        .clearRecords()
                        .addAllRecords(refused.stream().map(request::getRecords).toList())
                        .build();
        return again(rest, attemptsLeft).handle((next, failure) -> {
            PublishResponse.Builder merged = response.toBuilder();
            for (int i = 0; i < refused.size(); i++) {
                int index = refused.get(i);
                if (failure == null) {
                    merged.setResults(index, next.getResults(isWhole ? index : i));
                } else {
                    merged.getResultsBuilder(index)
                            .setError(details.apply(Waiting.faultOf(failure, Topic.resource(request.getTopic()))));
                }
            }
            return merged.build();
        });
    }

    private CompletableFuture<PublishResponse> again(PublishRequest request, int attemptsLeft) {
        if (attemptsLeft == 1) {
            return CompletableFuture.failedFuture(Faults.failed(
                    ErrorCode.TOPIC_NOT_READY,
                    Topic.resource(request.getTopic()),
                    "Partitions are being added. Try again."));
        }
        return CompletableFuture.completedFuture(request)
                .thenComposeAsync(
                        same -> {
                            awaitGrowth.run();
                            return publish(same, attemptsLeft - 1);
                        },
                        executor);
    }
}
