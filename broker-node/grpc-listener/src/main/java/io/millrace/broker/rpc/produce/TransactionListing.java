package io.millrace.broker.rpc.produce;

import io.millrace.broker.access.Caller;
import io.millrace.broker.forward.Forwarding;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.rpc.call.Callers;
import io.millrace.broker.rpc.call.Deadlines;
import io.millrace.broker.transaction.TransactionInspector;
import io.millrace.error.ErrorCode;
import io.millrace.protocol.Faults;
import io.millrace.v1.ListTransactionsRequest;
import io.millrace.v1.ListTransactionsResponse;
import io.millrace.v1.TransactionServiceGrpc;
import io.millrace.v1.TransactionSummary;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Lists the active transactions of a namespace, from all coordinators of the cluster. */
public record TransactionListing(
        Partitions partitions, @Nullable Forwarding forwarding, Deadlines deadlines) {
    private static final int PAGE = 1_000;
    private static final Duration LIST_TIMEOUT = Duration.ofSeconds(3);

    /** Checks that the caller's namespace has no active transaction. Faults: NAMESPACE_NOT_EMPTY, SHARD_UNAVAILABLE. */
    public void requireNone(Caller caller) {
        ListTransactionsResponse all = Callers.as(caller, () -> list(ListTransactionsRequest.getDefaultInstance()));
        if (all.getTransactionsCount() > 0) {
            throw Faults.failed(
                    ErrorCode.NAMESPACE_NOT_EMPTY,
                    caller.namespace().resource(),
                    "The namespace has open transactions. Abort them first, or wait for their timeouts.");
        }
        if (all.getProblemsCount() > 0) {
            throw Faults.unavailable("", all.getProblems(0));
        }
    }

    ListTransactionsResponse list(ListTransactionsRequest request) {
        ListTransactionsResponse.Builder response = ListTransactionsResponse.newBuilder();
        if (forwarding == null || request.getCoordinatedHere()) {
            response.mergeFrom(listHere(request));
        } else {
            var parts = forwarding
                    .coordinators()
                    .list(
                            "transactions",
                            TransactionServiceGrpc.getListTransactionsMethod(),
                            request.toBuilder().setCoordinatedHere(true).build(),
                            deadlines.ofPartialResultAtMost(LIST_TIMEOUT),
                            this::listHere);
            parts.responses().forEach(response::mergeFrom);
            response.addAllProblems(parts.problems());
        }
        Map<String, TransactionSummary> byId = new TreeMap<>();
        response.getTransactionsList().forEach(one -> byId.put(one.getTransactionalId(), one));
        return response.clearTransactions()
                .addAllTransactions(byId.values().stream().limit(PAGE).toList())
                .setMore(response.getMore() || byId.size() > PAGE)
                .build();
    }

    private ListTransactionsResponse listHere(ListTransactionsRequest request) {
        ListTransactionsResponse.Builder response = ListTransactionsResponse.newBuilder();
        new TransactionInspector(partitions)
                .active(Callers.current(), Set.copyOf(request.getTopicsList()), request.getAfter(), PAGE + 1)
                .forEach(one -> response.addTransactions(TransactionWire.summary(one)));
        return response.build();
    }
}
