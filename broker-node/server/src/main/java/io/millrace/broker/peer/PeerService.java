package io.millrace.broker.peer;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.millrace.broker.cluster.Member;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.routing.Bounds;
import io.millrace.broker.metadata.routing.ErasedPart;
import io.millrace.broker.metadata.routing.FoundGroup;
import io.millrace.broker.metadata.routing.MetadataChange;
import io.millrace.broker.metadata.routing.Numbers;
import io.millrace.broker.verify.CheckSink;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.internal.v1.BeginCheckpointRequest;
import io.millrace.internal.v1.BeginCheckpointResponse;
import io.millrace.internal.v1.BoundsRequest;
import io.millrace.internal.v1.BoundsResponse;
import io.millrace.internal.v1.ChangeMembersRequest;
import io.millrace.internal.v1.ChangeMembersResponse;
import io.millrace.internal.v1.ChangeMetadataRequest;
import io.millrace.internal.v1.ChangeMetadataResponse;
import io.millrace.internal.v1.CheckReplicaPart;
import io.millrace.internal.v1.CheckReplicaRequest;
import io.millrace.internal.v1.ChecksumsOfCheckpointRequest;
import io.millrace.internal.v1.ChecksumsOfCheckpointResponse;
import io.millrace.internal.v1.CloseReplicaRequest;
import io.millrace.internal.v1.CloseReplicaResponse;
import io.millrace.internal.v1.CommandOutcome;
import io.millrace.internal.v1.CopyReplicaRequest;
import io.millrace.internal.v1.CopyReplicaResponse;
import io.millrace.internal.v1.DropTopicsRequest;
import io.millrace.internal.v1.DropTopicsResponse;
import io.millrace.internal.v1.EndCheckpointRequest;
import io.millrace.internal.v1.EndCheckpointResponse;
import io.millrace.internal.v1.EraseStepRequest;
import io.millrace.internal.v1.EraseStepResponse;
import io.millrace.internal.v1.ErasedToRequest;
import io.millrace.internal.v1.ErasedToResponse;
import io.millrace.internal.v1.ExecuteRequest;
import io.millrace.internal.v1.ExecuteResponse;
import io.millrace.internal.v1.FindGroupRequest;
import io.millrace.internal.v1.FindGroupResponse;
import io.millrace.internal.v1.HandOverRequest;
import io.millrace.internal.v1.HandOverResponse;
import io.millrace.internal.v1.HelloRequest;
import io.millrace.internal.v1.HelloResponse;
import io.millrace.internal.v1.MetadataPart;
import io.millrace.internal.v1.OpenReplicaRequest;
import io.millrace.internal.v1.OpenReplicaResponse;
import io.millrace.internal.v1.PartitionBounds;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.internal.v1.PinOfPartition;
import io.millrace.internal.v1.PositionsRequest;
import io.millrace.internal.v1.PositionsResponse;
import io.millrace.internal.v1.ReadCheckpointRequest;
import io.millrace.internal.v1.ReadCheckpointResponse;
import io.millrace.internal.v1.ReadExtentPart;
import io.millrace.internal.v1.ReadExtentRequest;
import io.millrace.internal.v1.ReplicaSeat;
import io.millrace.internal.v1.StatusRequest;
import io.millrace.internal.v1.StatusResponse;
import io.millrace.internal.v1.WatchMetadataRequest;
import io.millrace.replication.RaftVoter;
import io.millrace.replication.clean.Erasure;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.UnknownEntryException;
import io.millrace.replication.state.command.CommandTypes;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The gRPC service for {@link PeerCalls}. It only converts messages. */
final class PeerService extends PeerServiceGrpc.PeerServiceImplBase {
    private static final int PART_BYTES = 1 << 20;
    private static final long LONGEST_NANOS = TimeUnit.SECONDS.toNanos(60);

    private final Supplier<Member> self;
    private final Supplier<@Nullable PeerCalls> calls;
    private final MetadataWatchers watchers;
    private final PeerErrors errors;
    private final LongSupplier nanos;

    PeerService(
            Supplier<Member> self,
            Supplier<@Nullable PeerCalls> calls,
            MetadataWatchers watchers,
            PeerErrors errors,
            LongSupplier nanos) {
        this.self = self;
        this.calls = calls;
        this.watchers = watchers;
        this.errors = errors;
        this.nanos = nanos;
    }

    private <A> void answer(StreamObserver<A> responses, Supplier<A> call) {
        A response;
        try {
            response = call.get();
        } catch (RuntimeException e) {
            responses.onError(errors.exception(e));
            return;
        }
        responses.onNext(response);
        responses.onCompleted();
    }

    private PeerCalls calls() {
        PeerCalls open = calls.get();
        if (open == null) {
            throw Fault.of(
                            ErrorCode.SHARD_UNAVAILABLE,
                            "broker/" + self.get().peer().broker(),
                            "The broker is starting. Try again.")
                    .asException();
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
                throw Fault.of(ErrorCode.INVALID_REQUEST, "", "Hello cannot be read: " + e.getMessage())
                        .asException();
            }
            PeerCalls open = calls.get();
            Fault refusal = open == null ? null : open.checkMembership(caller);
            if (refusal != null) {
                throw refusal.asException();
            }
            return HelloResponse.newBuilder()
                    .setProtocol(PeerServer.PROTOCOL)
                    .setMember(MemberCodec.encode(self.get()))
                    .build();
        });
    }

    @Override
    public void changeMetadata(ChangeMetadataRequest request, StreamObserver<ChangeMetadataResponse> responses) {
        answer(responses, () -> {
            MetadataChange change = calls().change(request.getEntry(), deadline());
            ChangeMetadataResponse.Builder response = ChangeMetadataResponse.newBuilder()
                    .setVersion(change.version())
                    .setProducerIds(change.producerIds());
            for (Optional<Fault> refusal : change.refusals()) {
                CommandOutcome.Builder outcome = response.addOutcomesBuilder();
                refusal.ifPresent(fault -> outcome.setRefusal(errors.encode(fault)));
            }
            return response.build();
        });
    }

    @Override
    public StreamObserver<WatchMetadataRequest> watchMetadata(StreamObserver<MetadataPart> responses) {
        Headers caller = PeerGate.caller();
        PeerCalls open = calls();
        return watchers.add(responses, () -> open.checkMembership(caller.broker(), caller.incarnation()));
    }

    @Override
    public void execute(ExecuteRequest request, StreamObserver<ExecuteResponse> responses) {
        answer(responses, () -> {
            String resource = "shard/" + request.getShard();
            ShardCommand<?> command = command(request, resource);
            if (!CommandTypes.isForwardable(command)) {
                throw Fault.of(ErrorCode.INVALID_REQUEST, resource, "This command goes to the leader by its client.")
                        .asException();
            }
            return execute(request.getShard(), command);
        });
    }

    private <R extends CommandResult> ExecuteResponse execute(int shard, ShardCommand<R> command) {
        return CommandTypes.encodeResult(command, calls().execute(shard, command, deadline()));
    }

    @Override
    public void dropTopics(DropTopicsRequest request, StreamObserver<DropTopicsResponse> responses) {
        answer(responses, () -> {
            List<UUID> topics =
                    request.getTopicIdsList().stream().map(IdBytes::id).toList();
            DropTopicsResponse.Builder response = DropTopicsResponse.newBuilder();
            calls().dropTopics(request.getShard(), topics, deadline())
                    .forEach(id -> response.addUnfinishedIds(IdBytes.of(id)));
            return response.build();
        });
    }

    private static ShardCommand<?> command(ExecuteRequest request, String resource) {
        try {
            return CommandTypes.decode(request.getCommand());
        } catch (UnknownEntryException | IllegalArgumentException e) {
            throw Fault.of(
                            ErrorCode.INVALID_REQUEST,
                            resource,
                            "The command is not understood (" + e.getMessage() + "); update this broker.")
                    .asException();
        }
    }

    @Override
    public void findGroup(FindGroupRequest request, StreamObserver<FindGroupResponse> responses) {
        answer(responses, () -> {
            FoundGroup found = calls().findGroup(request.getShard(), request.getName());
            FindGroupResponse.Builder response = FindGroupResponse.newBuilder();
            if (found != null) {
                response.setGroupId(IdBytes.of(found.id())).setHasMembers(found.hasMembers());
            }
            return response.build();
        });
    }

    @Override
    public void positions(PositionsRequest request, StreamObserver<PositionsResponse> responses) {
        answer(
                responses,
                () -> new PositionCodec(self.get().peer().broker())
                        .encode(calls().positions(
                                        request.getShard(),
                                        IdBytes.requested(request.getGroupId()),
                                        PositionCodec.orders(request),
                                        deadline())));
    }

    @Override
    public void bounds(BoundsRequest request, StreamObserver<BoundsResponse> responses) {
        answer(responses, () -> {
            BoundsResponse.Builder response = BoundsResponse.newBuilder();
            for (Bounds one :
                    calls().bounds(request.getShard(), IdBytes.requested(request.getTopicId()), numbers(request))) {
                response.addPartitions(PartitionBounds.newBuilder()
                        .setNumber(one.partition())
                        .setLogStart(one.logStart())
                        .setLogEnd(one.logEnd())
                        .setRecords(one.records())
                        .setBytes(one.bytes())
                        .setOldestMillis(one.retention().oldestMillis())
                        .setExpiresMillis(one.retention().expiresMillis())
                        .addAllPins(one.retention().pins().stream()
                                .map(pin -> PinOfPartition.newBuilder()
                                        .setGroupId(IdBytes.of(pin.group()))
                                        .setOffset(pin.offset())
                                        .build())
                                .toList()));
            }
            return response.build();
        });
    }

    private static Numbers numbers(BoundsRequest request) {
        return request.getTo() == 0 ? Numbers.ALL : new Numbers(request.getFrom(), request.getTo());
    }

    @Override
    public void eraseStep(EraseStepRequest request, StreamObserver<EraseStepResponse> responses) {
        answer(responses, () -> {
            ErasedPart part = calls().eraseStep(
                            request.getShard(),
                            new PartitionId(IdBytes.requested(request.getTopicId()), request.getNumber()),
                            request.getHasKey()
                                    ? Erasure.Target.key(request.getKey().toByteArray())
                                    : Erasure.Target.offset(request.getOffset()),
                            request.getFrom(),
                            request.getEnd());
            return EraseStepResponse.newBuilder()
                    .setNext(part.next())
                    .setEnd(part.end())
                    .setRecords(part.records())
                    .setBytes(part.bytes())
                    .build();
        });
    }

    @Override
    public void erasedTo(ErasedToRequest request, StreamObserver<ErasedToResponse> responses) {
        answer(
                responses,
                () -> ErasedToResponse.newBuilder()
                        .setRaftIndex(calls().erasedTo(request.getShard()))
                        .build());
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

    @Override
    public void status(StatusRequest request, StreamObserver<StatusResponse> responses) {
        answer(responses, () -> StatusCodec.encode(calls().status()));
    }

    @Override
    public void openReplica(OpenReplicaRequest request, StreamObserver<OpenReplicaResponse> responses) {
        answer(responses, () -> {
            calls().openReplica(request.getShard(), request.getDamage(), request.getMetadataVersion(), deadline());
            return OpenReplicaResponse.getDefaultInstance();
        });
    }

    @Override
    public void closeReplica(CloseReplicaRequest request, StreamObserver<CloseReplicaResponse> responses) {
        answer(responses, () -> {
            calls().closeReplica(request.getShard(), request.getMetadataVersion(), deadline());
            return CloseReplicaResponse.getDefaultInstance();
        });
    }

    @Override
    public void changeMembers(ChangeMembersRequest request, StreamObserver<ChangeMembersResponse> responses) {
        answer(responses, () -> {
            calls().changeMembers(
                            request.getShard(), seats(request.getFromList()), seats(request.getToList()), deadline());
            return ChangeMembersResponse.getDefaultInstance();
        });
    }

    private static List<RaftVoter> seats(List<ReplicaSeat> wire) {
        return wire.stream().map(StatusCodec::voter).toList();
    }

    @Override
    public void handOver(HandOverRequest request, StreamObserver<HandOverResponse> responses) {
        answer(responses, () -> {
            calls().handOver(request.getShard(), StatusCodec.voter(request.getTo()), deadline());
            return HandOverResponse.getDefaultInstance();
        });
    }

    @Override
    public void copyReplica(CopyReplicaRequest request, StreamObserver<CopyReplicaResponse> responses) {
        answer(responses, () -> {
            calls().copyReplica(request.getShard(), request.getSource(), request.getMetadataVersion(), deadline());
            return CopyReplicaResponse.getDefaultInstance();
        });
    }

    @Override
    public void beginCheckpoint(BeginCheckpointRequest request, StreamObserver<BeginCheckpointResponse> responses) {
        answer(responses, () -> CheckpointCalls.begin(calls().checkpoints(request.getShard())));
    }

    @Override
    public void checksumsOfCheckpoint(
            ChecksumsOfCheckpointRequest request, StreamObserver<ChecksumsOfCheckpointResponse> responses) {
        answer(responses, () -> CheckpointCalls.checksums(calls().checkpoints(request.getShard()), request));
    }

    @Override
    public void readCheckpoint(ReadCheckpointRequest request, StreamObserver<ReadCheckpointResponse> responses) {
        answer(responses, () -> CheckpointCalls.read(calls().checkpoints(request.getShard()), request));
    }

    @Override
    public void endCheckpoint(EndCheckpointRequest request, StreamObserver<EndCheckpointResponse> responses) {
        answer(responses, () -> {
            calls().checkpoints(request.getShard()).release(IdBytes.requested(request.getId()));
            return EndCheckpointResponse.getDefaultInstance();
        });
    }
}
