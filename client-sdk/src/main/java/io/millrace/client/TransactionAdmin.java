package io.millrace.client;

import static io.millrace.v1.TransactionServiceGrpc.getAbortTransactionMethod;
import static io.millrace.v1.TransactionServiceGrpc.getDescribeTransactionMethod;
import static io.millrace.v1.TransactionServiceGrpc.getListTransactionsMethod;

import io.millrace.client.cluster.UnaryCalls;
import io.millrace.client.transport.SameName;
import io.millrace.client.transport.Unary;
import io.millrace.v1.AbortTransactionRequest;
import io.millrace.v1.DescribeTransactionRequest;
import io.millrace.v1.DescribeTransactionResponse;
import io.millrace.v1.ListTransactionsRequest;
import io.millrace.v1.ListTransactionsResponse;
import io.millrace.v1.TransactionSummary;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Lists, describes and aborts transactions, including those of Kafka clients. Thread safe. Calls block, and throw a
 * {@link MillraceException} on failure.
 */
public final class TransactionAdmin {
    private final UnaryCalls brokers;

    TransactionAdmin(UnaryCalls brokers) {
        this.brokers = brokers;
    }

    /** The state of a transactional ID, as in Kafka. In the PREPARE states, the outcome is decided. */
    public enum State {
        EMPTY,
        ONGOING,
        PREPARE_COMMIT,
        PREPARE_ABORT,
        COMPLETE_COMMIT,
        COMPLETE_ABORT,
        UNKNOWN
    }

    /**
     * A transactional ID and its last transaction.
     *
     * @param ageMillis the time since the first write, or -1 if the transaction is complete
     */
    public record Summary(
            String id, State state, long producerId, int epoch, long timeoutMillis, long ageMillis, int partitions) {}

    /** Transactions sorted by ID, and the reasons why some may be missing. */
    public record Listing(List<Summary> transactions, List<String> problems) {}

    /** A transaction, and the partitions in which it has records, offsets or acks. */
    public record Description(Summary transaction, List<TopicPartition> partitions) {}

    /** Returns the transactions that are not complete. */
    public Listing list() {
        return list(List.of());
    }

    /** Returns those with records, offsets or acks in one of these topics. An empty collection means any topic. */
    public Listing list(Collection<String> topics) {
        List<Summary> all = new ArrayList<>();
        Set<String> problems = new LinkedHashSet<>();
        ListTransactionsResponse page;
        do {
            page = brokers.call(
                    Unary.of(getListTransactionsMethod()),
                    ListTransactionsRequest.newBuilder()
                            .addAllTopics(topics)
                            .setAfter(
                                    all.isEmpty() ? "" : all.get(all.size() - 1).id())
                            .build());
            page.getTransactionsList().forEach(one -> all.add(summary(one)));
            problems.addAll(page.getProblemsList());
        } while (page.getMore());
        return new Listing(List.copyOf(all), List.copyOf(problems));
    }

    public Description describe(String transactionalId) {
        DescribeTransactionResponse found = brokers.call(
                Unary.of(getDescribeTransactionMethod()),
                DescribeTransactionRequest.newBuilder()
                        .setTransactionalId(transactionalId)
                        .build());
        return new Description(
                summary(found.getTransaction()),
                found.getTopicsList().stream()
                        .flatMap(one -> one.getPartitionsList().stream()
                                .map(number -> new TopicPartition(one.getTopic(), number)))
                        .toList());
    }

    /** Aborts the open transaction of an ID, as its timeout would. Fails if its outcome is already decided. */
    public void abort(String transactionalId) {
        var _ = brokers.call(
                Unary.of(getAbortTransactionMethod()),
                AbortTransactionRequest.newBuilder()
                        .setTransactionalId(transactionalId)
                        .build());
    }

    private static Summary summary(TransactionSummary wire) {
        return new Summary(
                wire.getTransactionalId(),
                SameName.of(wire.getState(), State.values(), State.UNKNOWN),
                wire.getProducer().getId(),
                wire.getProducer().getEpoch(),
                wire.getTimeoutMillis(),
                wire.getAgeMillis(),
                wire.getPartitions());
    }
}
