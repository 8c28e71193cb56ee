package io.millrace.broker.rpc.produce;

import io.grpc.MethodDescriptor;
import io.grpc.stub.StreamObserver;
import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Grant;
import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.core.Core;
import io.millrace.broker.forward.Forwarding;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.produce.PlainRecords;
import io.millrace.broker.rpc.call.Callers;
import io.millrace.broker.rpc.call.Deadlines;
import io.millrace.broker.rpc.call.Errors;
import io.millrace.broker.rpc.call.ForwardMark;
import io.millrace.broker.rpc.call.GrpcSettings;
import io.millrace.broker.rpc.call.Unary;
import io.millrace.broker.rpc.transport.RequestMemory;
import io.millrace.broker.transaction.NativeTransactions;
import io.millrace.broker.transaction.TransactionCoordinator;
import io.millrace.broker.transaction.TransactionInspector;
import io.millrace.broker.transaction.TransactionWrite;
import io.millrace.common.Faults;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.replication.state.transaction.ProducerEpoch;
import io.millrace.replication.state.transaction.Transaction;
import io.millrace.v1.AbortTransactionRequest;
import io.millrace.v1.AbortTransactionResponse;
import io.millrace.v1.DescribeTransactionRequest;
import io.millrace.v1.DescribeTransactionResponse;
import io.millrace.v1.EndTransactionRequest;
import io.millrace.v1.EndTransactionResponse;
import io.millrace.v1.InitTransactionsRequest;
import io.millrace.v1.InitTransactionsResponse;
import io.millrace.v1.ListTransactionsRequest;
import io.millrace.v1.ListTransactionsResponse;
import io.millrace.v1.TransactionAck;
import io.millrace.v1.TransactionProducer;
import io.millrace.v1.TransactionRecords;
import io.millrace.v1.TransactionServiceGrpc;
import io.millrace.v1.TransactionSummary;
import io.millrace.v1.WriteTransactionRequest;
import io.millrace.v1.WriteTransactionResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The gRPC service for transactions. It only translates between messages and the core. */
public final class TransactionService extends TransactionServiceGrpc.TransactionServiceImplBase {
    private static final int DEFAULT_TIMEOUT_MILLIS = 30_000;
    private static final int PAGE = 1_000;
    private static final Duration LIST_TIMEOUT = Duration.ofSeconds(3);

    private final Partitions partitions;
    private final TransactionCoordinator coordinator;
    private final NativeTransactions transactions;
    private final TransactionInspector inspector;
    private final @Nullable Forwarding forwarding;
    private final Errors errors;
    private final Deadlines deadlines;

    public TransactionService(Core core, GrpcSettings settings, Errors errors, Deadlines deadlines) {
        this.partitions = core.partitions();
        this.coordinator = core.transactions();
        this.transactions = core.nativeTransactions();
        this.inspector = new TransactionInspector(partitions);
        this.forwarding = settings.forwarding();
        this.errors = errors;
        this.deadlines = deadlines;
    }

    @Override
    public void initTransactions(InitTransactionsRequest request, StreamObserver<InitTransactionsResponse> responses) {
        String id = request.getTransactionalId();
        int timeout = request.getTimeoutMillis() == 0 ? DEFAULT_TIMEOUT_MILLIS : request.getTimeoutMillis();
        answer(
                responses,
                id,
                TransactionServiceGrpc.getInitTransactionsMethod(),
                request,
                caller -> coordinator
                        .init(caller, id, ProducerEpoch.NONE, timeout)
                        .thenApply(next -> InitTransactionsResponse.newBuilder()
                                .setProducer(wire(next))
                                .build()));
    }

    @Override
    public void writeTransaction(WriteTransactionRequest request, StreamObserver<WriteTransactionResponse> responses) {
        String id = request.getTransactionalId();
        answer(
                responses,
                id,
                TransactionServiceGrpc.getWriteTransactionMethod(),
                request,
                caller -> transactions
                        .write(
                                caller,
                                id,
                                producer(request.getProducer()),
                                () -> content(request),
                                request.getCommit(),
                                deadlines.ofCall())
                        .thenApply(next -> WriteTransactionResponse.newBuilder()
                                .setProducer(wire(next))
                                .build()));
    }

    @Override
    public void endTransaction(EndTransactionRequest request, StreamObserver<EndTransactionResponse> responses) {
        String id = request.getTransactionalId();
        answer(
                responses,
                id,
                TransactionServiceGrpc.getEndTransactionMethod(),
                request,
                caller -> transactions
                        .end(caller, id, producer(request.getProducer()), request.getCommit(), deadlines.ofCall())
                        .thenApply(ended -> EndTransactionResponse.newBuilder()
                                .setProducer(wire(ended.next()))
                                .setCommitted(ended.isCommitted())
                                .build()));
    }

    @Override
    public void describeTransaction(
            DescribeTransactionRequest request, StreamObserver<DescribeTransactionResponse> responses) {
        String id = request.getTransactionalId();
        answer(responses, id, TransactionServiceGrpc.getDescribeTransactionMethod(), request, caller -> {
            TransactionInspector.Description found = inspector.describe(caller, id);
            DescribeTransactionResponse.Builder response =
                    DescribeTransactionResponse.newBuilder().setTransaction(wire(found.summary()));
            found.partitions()
                    .forEach((topic, numbers) ->
                            response.addTopicsBuilder().setTopic(topic).addAllPartitions(numbers));
            return CompletableFuture.completedFuture(response.build());
        });
    }

    @Override
    public void abortTransaction(AbortTransactionRequest request, StreamObserver<AbortTransactionResponse> responses) {
        String id = request.getTransactionalId();
        answer(
                responses,
                id,
                TransactionServiceGrpc.getAbortTransactionMethod(),
                request,
                caller ->
                        coordinator.abort(caller, id).thenApply(done -> AbortTransactionResponse.getDefaultInstance()));
    }

    /** Answers a call at the coordinator of an ID, and keeps the memory of its request until then. */
    private <Q, A> void answer(
            StreamObserver<A> responses,
            String id,
            MethodDescriptor<Q, A> method,
            Q request,
            Function<Caller, CompletableFuture<A>> here) {
        Forwarding others = ForwardMark.isOnCurrentCall() ? forwarding : null;
        Function<Caller, CompletableFuture<A>> call = caller -> {
            Formats.require(Formats.THIRD, partitions.image(), "A transaction");
            int leader = others == null ? Forwarding.HERE : others.leader(partitions.home(caller.qualify(id)));
            return others == null || leader == Forwarding.HERE
                    ? here.apply(caller)
                    : CompletableFuture.completedFuture(others.callBroker(leader, method, request, deadlines.ofCall()));
        };
        Unary.answerLater(responses, others == null ? errors : errors.withoutLeaders(), () -> {
            Grant grant = RequestMemory.ofCurrentCall().take();
            return CompletableFuture.completedFuture(Callers.current())
                    .thenCompose(call)
                    .whenComplete((response, failure) -> grant.close());
        });
    }

    @Override
    public void listTransactions(ListTransactionsRequest request, StreamObserver<ListTransactionsResponse> responses) {
        Unary.answer(responses, errors, () -> list(request));
    }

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

    private ListTransactionsResponse list(ListTransactionsRequest request) {
        ListTransactionsResponse.Builder response = ListTransactionsResponse.newBuilder();
        inspector
                .active(Callers.current(), Set.copyOf(request.getTopicsList()), request.getAfter(), PAGE + 1)
                .forEach(one -> response.addTransactions(wire(one)));
        if (forwarding != null
                && !request.getCoordinatedHere()
                && partitions.image().formats() >= Formats.THIRD) {
            addOthers(response, request.toBuilder().setCoordinatedHere(true).build(), forwarding);
        }
        Map<String, TransactionSummary> byId = new TreeMap<>();
        response.getTransactionsList().forEach(one -> byId.put(one.getTransactionalId(), one));
        return response.clearTransactions()
                .addAllTransactions(byId.values().stream().limit(PAGE).toList())
                .setMore(response.getMore() || byId.size() > PAGE)
                .build();
    }

    private void addOthers(
            ListTransactionsResponse.Builder response, ListTransactionsRequest request, Forwarding cluster) {
        partitions.image().slots().stream()
                .distinct()
                .filter(shard -> partitions.leader(shard).broker() == LeaderTable.UNKNOWN)
                .forEach(shard -> response.addProblems(
                        "Failed to list the transactions of shard " + shard + ": it has no leader."));
        for (int broker : cluster.others()) {
            try {
                response.mergeFrom(cluster.callBroker(
                        broker,
                        TransactionServiceGrpc.getListTransactionsMethod(),
                        request,
                        deadlines.ofCallAtMost(LIST_TIMEOUT)));
            } catch (FaultException e) {
                response.addProblems("Failed to list the transactions on broker " + broker + ": "
                        + e.fault().message());
            }
        }
    }

    private static TransactionWrite content(WriteTransactionRequest request) {
        Map<String, List<PlainRecords.Plain>> records = new LinkedHashMap<>();
        for (TransactionRecords some : request.getRecordsList()) {
            List<PlainRecords.Plain> ofTopic = records.computeIfAbsent(some.getTopic(), any -> new ArrayList<>());
            some.getRecordsList().forEach(one -> ofTopic.add(Publishing.plain(one)));
        }
        return new TransactionWrite(
                records,
                request.getGroup(),
                request.getPositionsList().stream().map(Publishing::commit).toList(),
                request.getAcksList().stream().map(TransactionService::ack).toList());
    }

    private static TransactionWrite.Ack ack(TransactionAck ack) {
        return new TransactionWrite.Ack(
                ack.getQueue(),
                IdBytes.requested(ack.getQueueId()),
                ack.getPartition(),
                ack.getOffset(),
                ack.getAttempt());
    }

    private static ProducerEpoch producer(TransactionProducer wire) {
        if (wire.getId() < 0 || wire.getEpoch() < 0 || wire.getEpoch() > Short.MAX_VALUE) {
            throw Faults.invalid("", "The producer is invalid. Send the one from the last response.");
        }
        return new ProducerEpoch(wire.getId(), (short) wire.getEpoch());
    }

    private static TransactionProducer wire(ProducerEpoch producer) {
        return TransactionProducer.newBuilder()
                .setId(producer.producerId())
                .setEpoch(producer.epoch())
                .build();
    }

    private static TransactionSummary wire(TransactionInspector.Summary summary) {
        Transaction one = summary.transaction();
        return TransactionSummary.newBuilder()
                .setTransactionalId(summary.id())
                .setState(TransactionSummary.State.valueOf(one.state().name()))
                .setProducer(wire(one.current()))
                .setTimeoutMillis(one.timeoutMillis())
                .setAgeMillis(summary.ageMillis())
                .setPartitions(one.last().participants())
                .build();
    }
}
