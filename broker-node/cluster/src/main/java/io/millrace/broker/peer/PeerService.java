package io.millrace.broker.peer;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.millrace.broker.cluster.Member;
import io.millrace.broker.leader.CallScope;
import io.millrace.broker.verify.CheckSink;
import io.millrace.common.Futures;
import io.millrace.error.Fault;
import io.millrace.internal.v1.CheckReplicaPart;
import io.millrace.internal.v1.CheckReplicaRequest;
import io.millrace.internal.v1.HelloRequest;
import io.millrace.internal.v1.HelloResponse;
import io.millrace.internal.v1.MetadataPart;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.internal.v1.ReadExtentPart;
import io.millrace.internal.v1.ReadExtentRequest;
import io.millrace.internal.v1.WatchMetadataRequest;
import io.millrace.protocol.Faults;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The gRPC service between brokers. It implements Hello and the streaming calls, and passes the others to their handlers. */
final class PeerService extends PeerServiceGrpc.PeerServiceImplBase {
    private static final int PART_BYTES = 1 << 20;
    private static final long LONGEST_NANOS = TimeUnit.SECONDS.toNanos(60);

    private final Supplier<Member> self;
    private final Supplier<@Nullable LocalMember> calls;
    private final MetadataWatchers watchers;
    private final PeerErrors errors;
    private final Executor executor;
    private final LongSupplier nanos;

    PeerService(
            Supplier<Member> self,
            Supplier<@Nullable LocalMember> calls,
            MetadataWatchers watchers,
            PeerErrors errors,
            Executor executor,
            LongSupplier nanos) {
        this.executor = executor;
        this.self = self;
        this.calls = calls;
        this.watchers = watchers;
        this.errors = errors;
        this.nanos = nanos;
    }

    ServerServiceDefinition definition() {
        ServerServiceDefinition.Builder service =
                ServerServiceDefinition.builder(PeerServiceGrpc.getServiceDescriptor());
        bindService().getMethods().forEach(own -> service.addMethod(dispatch(own)));
        return service.build();
    }

    private <Q, A> ServerMethodDefinition<Q, A> dispatch(ServerMethodDefinition<Q, A> own) {
        MethodDescriptor<Q, A> method = own.getMethodDescriptor();
        if (method.getType() != MethodDescriptor.MethodType.UNARY || method.equals(PeerServiceGrpc.getHelloMethod())) {
            return own;
        }
        return ServerMethodDefinition.create(
                method,
                ServerCalls.asyncUnaryCall((request, responses) -> answer(
                        responses,
                        () -> calls().handlers()
                                .serve(method, request, new CallScope(executor, nanos::getAsLong, deadline())))));
    }

    private <A> void answer(StreamObserver<A> responses, Supplier<CompletableFuture<A>> call) {
        var _ = CompletableFuture.completedFuture(call)
                .thenCompose(Supplier::get)
                .whenComplete((response, failure) -> {
                    if (failure == null) {
                        responses.onNext(response);
                        responses.onCompleted();
                    } else {
                        responses.onError(errors.exception(Futures.unwrap(failure)));
                    }
                });
    }

    private LocalMember calls() {
        LocalMember open = calls.get();
        if (open == null) {
            throw Faults.unavailable("broker/" + self.get().peer().broker(), "The broker is starting. Try again.");
        }
        return open;
    }

    private long deadline() {
        Deadline deadline = Context.current().getDeadline();
        long left = deadline == null ? LONGEST_NANOS : deadline.timeRemaining(TimeUnit.NANOSECONDS);
        return nanos.getAsLong() + Math.min(left, LONGEST_NANOS);
    }

    @Override
    public void hello(HelloRequest request, StreamObserver<HelloResponse> responses) {
        answer(responses, () -> {
            if (request.getProtocol() != PeerServer.PROTOCOL) {
                throw PeerServer.otherProtocol(request.getProtocol()).asException();
            }
            Member caller;
            try {
                caller = MemberCodec.decode(request.getSender());
            } catch (IllegalArgumentException e) {
                throw Faults.invalid("", "Malformed Hello request: " + e.getMessage());
            }
            LocalMember open = calls.get();
            Fault refusal = open == null ? null : open.checkMembership(caller);
            if (refusal != null) {
                throw refusal.asException();
            }
            return CompletableFuture.completedFuture(HelloResponse.newBuilder()
                    .setProtocol(PeerServer.PROTOCOL)
                    .setMember(MemberCodec.encode(self.get()))
                    .build());
        });
    }

    @Override
    public StreamObserver<WatchMetadataRequest> watchMetadata(StreamObserver<MetadataPart> responses) {
        Headers caller = PeerGate.caller();
        LocalMember open = calls();
        return watchers.add(
                caller.broker(), responses, () -> open.checkMembership(caller.broker(), caller.incarnation()));
    }

    @Override
    public void checkReplica(CheckReplicaRequest request, StreamObserver<CheckReplicaPart> responses) {
        ServerCallStreamObserver<CheckReplicaPart> stream = (ServerCallStreamObserver<CheckReplicaPart>) responses;
        stream.setOnCancelHandler(() -> {}); // checked below
        try {
            calls().check(request, new CheckSink() {
                @Override
                public void take(CheckReplicaPart part) {
                    if (!isCancelled()) {
                        stream.onNext(part);
                    }
                }

                @Override
                public boolean isCancelled() {
                    return stream.isCancelled();
                }
            });
        } catch (RuntimeException e) {
            if (!stream.isCancelled()) {
                stream.onError(errors.exception(e));
            }
            return;
        }
        stream.onNext(CheckReplicaPart.newBuilder().setDone(true).build());
        stream.onCompleted();
    }

    @Override
    public void readExtent(ReadExtentRequest request, StreamObserver<ReadExtentPart> responses) {
        ByteBuffer bytes;
        try {
            bytes = calls().extent(
                            request.getShard(),
                            request.getPartition(),
                            request.getBaseOffset(),
                            request.getLastOffset(),
                            request.getLength());
        } catch (RuntimeException e) {
            responses.onError(errors.exception(e));
            return;
        }
        while (bytes.hasRemaining()) {
            ByteString data = ByteString.copyFrom(bytes, Math.min(bytes.remaining(), PART_BYTES));
            responses.onNext(ReadExtentPart.newBuilder().setData(data).build());
        }
        responses.onCompleted();
    }
}
