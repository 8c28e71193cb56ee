package io.millrace.kafka.api.transaction;

import com.google.common.base.Strings;
import io.millrace.broker.transaction.TransactionInspector;
import io.millrace.broker.transaction.TransactionInspector.Summary;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.fault.TransactionErrors;
import io.millrace.kafka.group.TopicPattern;
import io.millrace.protocol.Faults;
import io.millrace.replication.state.transaction.Transaction;
import io.millrace.replication.state.transaction.Transaction.State;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;

/** Serves DescribeTransactions and ListTransactions, for the ids that this broker coordinates. */
record DescribeTransactions(KafkaCore core) {
    /** Once a response has this many partitions, the client must request the other ids again. */
    private static final int MAX_PARTITIONS = 100_000;

    /** Kafka has these states too, so they are valid filters. */
    private static final Set<String> UNUSED_STATES = Set.of("Dead", "PrepareEpochFence");

    CompletableFuture<DescribeTransactionsResponseData> describe(DescribeTransactionsRequestData request, Call call) {
        return KafkaCore.run(core.bulkCalls(), () -> {
            DescribeTransactionsResponseData response = new DescribeTransactionsResponseData();
            int partitions = 0;
            for (String id : new LinkedHashSet<>(request.transactionalIds())) {
                var state = new DescribeTransactionsResponseData.TransactionState().setTransactionalId(id);
                response.transactionStates().add(state);
                if (partitions < MAX_PARTITIONS) {
                    partitions += fill(state, call);
                } else {
                    state.setErrorCode(KafkaError.COORDINATOR_LOAD_IN_PROGRESS);
                }
            }
            return response;
        });
    }

    /** Returns the number of participants. */
    private int fill(DescribeTransactionsResponseData.TransactionState state, Call call) {
        try {
            TransactionInspector.Description found = inspector().describe(call.caller(), state.transactionalId());
            Transaction transaction = found.summary().transaction();
            state.setTransactionState(name(transaction.state()))
                    .setTransactionTimeoutMs(transaction.timeoutMillis())
                    .setTransactionStartTimeMs(found.summary().startMillis())
                    .setProducerId(transaction.current().producerId())
                    .setProducerEpoch(transaction.current().epoch());
            found.partitions()
                    .forEach((topic, numbers) -> state.topics()
                            .add(new DescribeTransactionsResponseData.TopicData()
                                    .setTopic(topic)
                                    .setPartitions(numbers)));
            return transaction.last().participants();
        } catch (FaultException e) {
            // The admin client does not retry COORDINATOR_NOT_AVAILABLE here.
            state.setErrorCode(
                    e.fault().code() == ErrorCode.UNKNOWN_TRANSACTION
                            ? KafkaError.TRANSACTIONAL_ID_NOT_FOUND
                            : e.fault().code().isRetryable()
                                    ? KafkaError.NOT_COORDINATOR
                                    : TransactionErrors.code(e, true));
            return 0;
        }
    }

    CompletableFuture<ListTransactionsResponseData> list(ListTransactionsRequestData request, Call call) {
        return KafkaCore.run(core.bulkCalls(), () -> {
            String pattern = Strings.nullToEmpty(request.transactionalIdPattern());
            if (TopicPattern.error(pattern) != null) {
                return new ListTransactionsResponseData().setErrorCode(KafkaError.INVALID_REGULAR_EXPRESSION);
            }
            Predicate<String> ids = pattern.isEmpty() ? any -> true : matcher(pattern);
            Set<String> states = new HashSet<>(request.stateFilters());
            Set<Long> producers = new HashSet<>(request.producerIdFilters());
            Predicate<Summary> filter = one -> (states.isEmpty()
                            || states.contains(name(one.transaction().state())))
                    && (producers.isEmpty()
                            || producers.contains(one.transaction().current().producerId()))
                    && (request.durationFilter() < 0 || one.ageMillis() > request.durationFilter())
                    && ids.test(one.id());
            ListTransactionsResponseData response = new ListTransactionsResponseData()
                    .setUnknownStateFilters(states.stream()
                            .filter(DescribeTransactions::isUnknown)
                            .toList());
            try {
                return response.setTransactionStates(inspector().list(call.caller(), filter).stream()
                        .map(DescribeTransactions::listed)
                        .toList());
            } catch (FaultException e) {
                return response.setErrorCode(KafkaError.COORDINATOR_LOAD_IN_PROGRESS);
            }
        });
    }

    /** The test fails after the request timeout, because a shard may have millions of long IDs. */
    private Predicate<String> matcher(String pattern) {
        Predicate<String> matches = TopicPattern.compile(pattern);
        long deadline = core.deadline(0);
        return id -> {
            if (core.nanos().getAsLong() - deadline > 0) {
                throw Faults.failed(
                        ErrorCode.DEADLINE_EXCEEDED, "", "Matching the IDs has timed out. Use a simpler pattern.");
            }
            return matches.test(id);
        };
    }

    private static ListTransactionsResponseData.TransactionState listed(Summary one) {
        return new ListTransactionsResponseData.TransactionState()
                .setTransactionalId(one.id())
                .setProducerId(one.transaction().current().producerId())
                .setTransactionState(name(one.transaction().state()));
    }

    private TransactionInspector inspector() {
        return new TransactionInspector(core.core().partitions());
    }

    private static boolean isUnknown(String filter) {
        return !UNUSED_STATES.contains(filter)
                && Arrays.stream(State.values()).noneMatch(state -> name(state).equals(filter));
    }

    private static String name(State state) {
        return switch (state) {
            case EMPTY -> "Empty";
            case ONGOING -> "Ongoing";
            case PREPARE_COMMIT -> "PrepareCommit";
            case PREPARE_ABORT -> "PrepareAbort";
            case COMPLETE_COMMIT -> "CompleteCommit";
            case COMPLETE_ABORT -> "CompleteAbort";
        };
    }
}
