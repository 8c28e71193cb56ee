package io.millrace.broker.rpc.produce;

import io.grpc.MethodDescriptor;
import io.grpc.stub.StreamObserver;
import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.core.Core;
import io.millrace.broker.forward.Forwarding;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.rpc.call.Callers;
import io.millrace.broker.rpc.call.Deadlines;
import io.millrace.broker.rpc.call.Errors;
import io.millrace.broker.rpc.call.ForwardMark;
import io.millrace.broker.rpc.call.Unary;
import io.millrace.broker.rpc.transport.RequestMemory;
import io.millrace.broker.transaction.NativeTransactions;
import io.millrace.broker.transaction.TransactionCoordinator;
import io.millrace.broker.transaction.TransactionInspector;
import io.millrace.broker.transaction.TransactionWrite;
import io.millrace.replication.state.transaction.ProducerEpoch;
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
import io.millrace.v1.TransactionServiceGrpc;
import io.millrace.v1.WriteTransactionRequest;
import io.millrace.v1.WriteTransactionResponse;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The gRPC service for transactions. It only translates between messages and the core. */
public final class TransactionService extends TransactionServiceGrpc.TransactionServiceImplBase {
    private static final int DEFAULT_TIMEOUT_MILLIS = 30_000;

    private final Partitions partitions;
    private final TransactionCoordinator coordinator;
    private final NativeTransactions transactions;
    private final TransactionInspector inspector;
    private final Admission admission;
    private final @Nullable Forwarding forwarding;
    private final TransactionListing listing;
    private final Errors errors;
    private final Deadlines deadlines;

    public TransactionService(
            Core core,
            @Nullable Forwarding forwarding,
            TransactionListing listing,
            Errors errors,
            Deadlines deadlines) {
        this.partitions = core.partitions();
        this.coordinator = core.transactions();
        this.transactions = core.nativeTransactions();
        this.inspector = new TransactionInspector(partitions);
        this.admission = core.admission();
        this.forwarding = forwarding;
        this.listing = listing;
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
                                .setProducer(TransactionWire.wire(next))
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
                                TransactionWire.producer(request.getProducer()),
                                () -> admitted(caller, request),
                                request.getCommit(),
                                deadlines.ofCall())
                        .thenApply(next -> WriteTransactionResponse.newBuilder()
                                .setProducer(TransactionWire.wire(next))
                                .build()));
    }

    /** The coordinator checks the storage quota, also for a forwarded write, because a refusal aborts the transaction. */
    private TransactionWrite admitted(Caller caller, WriteTransactionRequest request) {
        if (request.getRecordsCount() > 0) {
            admission.tenant(caller).requireStorage();
        }
        return TransactionWire.content(request);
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
                        .end(
                                caller,
                                id,
                                TransactionWire.producer(request.getProducer()),
                                request.getCommit(),
                                deadlines.ofCall())
                        .thenApply(ended -> EndTransactionResponse.newBuilder()
                                .setProducer(TransactionWire.wire(ended.next()))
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
                    DescribeTransactionResponse.newBuilder().setTransaction(TransactionWire.summary(found.summary()));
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
        Caller caller = Callers.current();
        Supplier<CompletableFuture<A>> call = () -> {
            return others == null
                    ? here.apply(caller)
                    : others.atLeader(
                            partitions.home(caller.qualify(id)),
                            method,
                            request,
                            deadlines.ofCall(),
                            () -> here.apply(caller));
        };
        Unary.answerLater(
                responses, others == null ? errors : errors.withoutLeaders(), () -> RequestMemory.keptDuring(call));
    }

    @Override
    public void listTransactions(ListTransactionsRequest request, StreamObserver<ListTransactionsResponse> responses) {
        Unary.answer(responses, errors, () -> listing.list(request));
    }
}
