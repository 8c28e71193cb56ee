package io.millrace.broker.peer;

import com.google.protobuf.ByteString;
import io.grpc.ConnectivityState;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.millrace.broker.cluster.Address;
import io.millrace.broker.cluster.CertificateAdvice;
import io.millrace.broker.cluster.Forming;
import io.millrace.broker.cluster.Member;
import io.millrace.broker.cluster.Peer;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.routing.Bounds;
import io.millrace.broker.metadata.routing.ErasedPart;
import io.millrace.broker.metadata.routing.FoundGroup;
import io.millrace.broker.metadata.routing.MetadataChange;
import io.millrace.broker.metadata.routing.Numbers;
import io.millrace.broker.metadata.routing.PositionOrder;
import io.millrace.broker.metadata.routing.PositionStanding;
import io.millrace.broker.metadata.routing.RemoteShards;
import io.millrace.broker.ops.BrokerStatus;
import io.millrace.broker.tls.PeerTls;
import io.millrace.broker.verify.CheckSink;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultCodec;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.BoundsRequest;
import io.millrace.internal.v1.ChangeMembersRequest;
import io.millrace.internal.v1.ChangeMetadataRequest;
import io.millrace.internal.v1.ChangeMetadataResponse;
import io.millrace.internal.v1.CheckReplicaPart;
import io.millrace.internal.v1.CheckReplicaRequest;
import io.millrace.internal.v1.CloseReplicaRequest;
import io.millrace.internal.v1.CopyReplicaRequest;
import io.millrace.internal.v1.DropTopicsRequest;
import io.millrace.internal.v1.EraseStepRequest;
import io.millrace.internal.v1.EraseStepResponse;
import io.millrace.internal.v1.ErasedToRequest;
import io.millrace.internal.v1.ExecuteRequest;
import io.millrace.internal.v1.FindGroupRequest;
import io.millrace.internal.v1.FindGroupResponse;
import io.millrace.internal.v1.HandOverRequest;
import io.millrace.internal.v1.HelloRequest;
import io.millrace.internal.v1.HelloResponse;
import io.millrace.internal.v1.MetadataEntry;
import io.millrace.internal.v1.OpenReplicaRequest;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.internal.v1.PeerServiceGrpc.PeerServiceBlockingStub;
import io.millrace.internal.v1.PositionsRequest;
import io.millrace.internal.v1.ReadExtentPart;
import io.millrace.internal.v1.ReadExtentRequest;
import io.millrace.internal.v1.StatusRequest;
import io.millrace.replication.RaftVoter;
import io.millrace.replication.RetentionOutlook;
import io.millrace.replication.clean.Erasure;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.command.CommandTypes;
import io.millrace.replication.state.expiry.Pin;
import io.netty.channel.ChannelOption;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Calls the other brokers. There is one connection to each broker. It is opened when it is needed, and opened again
 * when the broker has another address. Every call has a deadline. Thread safe.
 */
public final class PeerClient implements RemoteShards, AutoCloseable {
    private static final int MAX_MESSAGE_BYTES = 8 << 20;
    /**
     * Timeout of a connect. Without it, a connect that was lost in a network partition would delay the next one for as
     * long as the partition lasted.
     */
    private static final int CONNECT_MILLIS = 1_000;

    /** Timeout for another broker to make a checkpoint, or to read a segment file. */
    private static final long CHECKPOINT_NANOS = TimeUnit.SECONDS.toNanos(60);

    private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(15);
    private static final long DEEP_CHECK_NANOS = TimeUnit.DAYS.toNanos(1);

    private final Supplier<Member> self;
    private final IntFunction<@Nullable Peer> peers;
    private final PeerTls tls;
    private final LongSupplier nanos;
    private final Map<Integer, Connection> connections = new ConcurrentHashMap<>();
    private final Context.CancellableContext copies = Context.ROOT.withCancellation();

    private record Connection(Address address, ManagedChannel channel) {}

    /**
     * @param self what this broker reports about itself now
     * @param peers the address of a broker, by its id; null: unknown
     */
    public PeerClient(Supplier<Member> self, IntFunction<@Nullable Peer> peers, PeerTls tls, LongSupplier nanos) {
        this.self = self;
        this.peers = peers;
        this.tls = tls;
        this.nanos = nanos;
    }

    /**
     * Asks the broker at an address for its identity, over a separate connection: the address may not be a broker's
     * later.
     */
    public Forming.Answer hello(Address address, long timeoutNanos) {
        ManagedChannel channel = dial(PeerTls.ANY, address);
        try {
            HelloResponse response = PeerServiceGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(timeoutNanos, TimeUnit.NANOSECONDS)
                    .hello(HelloRequest.newBuilder()
                            .setProtocol(PeerServer.PROTOCOL)
                            .setSender(MemberCodec.encode(self.get()))
                            .build());
            return response.getProtocol() == PeerServer.PROTOCOL
                    ? new Forming.Answer.Told(MemberCodec.decode(response.getMember()))
                    : new Forming.Answer.Refused(PeerServer.otherProtocol(response.getProtocol()));
        } catch (StatusRuntimeException e) {
            if (!tls.isOn() && PeerTls.isWithoutTls(String.valueOf(e.getMessage()))) {
                return new Forming.Answer.Refused(uncertified(address));
            }
            Fault fault = PeerErrors.fault(-1, e).fault();
            return fault.code() == ErrorCode.UNKNOWN_OUTCOME
                    ? new Forming.Answer.Silent(fault.message())
                    : new Forming.Answer.Refused(fault);
        } catch (IllegalArgumentException e) {
            return new Forming.Answer.Silent("its answer cannot be read: " + e.getMessage());
        } finally {
            channel.shutdownNow();
        }
    }

    private Fault uncertified(Address seed) {
        return Fault.of(
                ErrorCode.INVALID_CONFIG,
                "seed/" + seed,
                "The cluster of " + seed + " is secured, and this broker has no certificate. Create one where the"
                        + " cluster's ca.key is, then start the broker again:"
                        + CertificateAdvice.of(List.of(self.get().peer())));
    }

    private ManagedChannel dial(int broker, Address address) {
        return tls.secure(NettyChannelBuilder.forAddress(address.host(), address.port()), broker)
                .maxInboundMessageSize(MAX_MESSAGE_BYTES)
                .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_MILLIS)
                // The peer streams detect a silent broker sooner; this is for a broker without a stream.
                .keepAliveTime(10, TimeUnit.SECONDS)
                .keepAliveTimeout(5, TimeUnit.SECONDS)
                .build();
    }

    /**
     * Handles a broker that sends nothing any more: calls to it fail now, and the next call opens another connection.
     */
    public void silent(int broker) {
        close(connections.remove(broker));
    }

    private static void close(@Nullable Connection connection) {
        if (connection != null) {
            connection.channel().shutdownNow();
        }
    }

    /** Closes connections to brokers that are no longer in the cluster. */
    private void closeUnknown() {
        for (int broker : Set.copyOf(connections.keySet())) {
            if (peers.apply(broker) == null) {
                close(connections.remove(broker));
            }
        }
    }

    private PeerServiceBlockingStub stub(int broker, long deadlineNanos) {
        return PeerServiceGrpc.newBlockingStub(channelTo(broker))
                .withInterceptors(headers(broker).sent())
                .withDeadlineAfter(deadlineNanos - nanos.getAsLong(), TimeUnit.NANOSECONDS);
    }

    private ManagedChannel channelTo(int broker) {
        Peer peer = peers.apply(broker);
        if (peer == null) {
            throw Fault.of(
                            ErrorCode.SHARD_UNAVAILABLE,
                            "broker/" + broker,
                            "It is not known yet where broker " + broker + " is. Try again.")
                    .asException();
        }
        ManagedChannel channel = connection(broker, peer.address()).channel();
        if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
            channel.resetConnectBackoff(); // the backoff grows to minutes
        }
        return channel;
    }

    private Connection connection(int broker, Address address) {
        Connection present = connections.get(broker);
        if (present != null && present.address().equals(address)) {
            return present;
        }
        closeUnknown();
        return connections.compute(broker, (id, before) -> {
            if (before != null && before.address().equals(address)) {
                return before;
            }
            close(before);
            return new Connection(address, dial(broker, address));
        });
    }

    private Headers headers(int broker) {
        Member me = self.get();
        if (me.formed() == null) {
            throw new IllegalStateException("no member of a cluster yet");
        }
        return new Headers(
                PeerServer.PROTOCOL,
                me.formed().clusterId(),
                me.peer().broker(),
                me.peer().incarnation(),
                broker);
    }

    private <A> A call(int broker, long deadlineNanos, Function<PeerServiceBlockingStub, A> call) {
        try {
            return call.apply(stub(broker, deadlineNanos));
        } catch (StatusRuntimeException e) {
            throw PeerErrors.fault(broker, e);
        }
    }

    @Override
    public MetadataChange change(int broker, MetadataEntry entry, long deadlineNanos) {
        ChangeMetadataResponse response = call(
                broker,
                deadlineNanos,
                stub -> stub.changeMetadata(
                        ChangeMetadataRequest.newBuilder().setEntry(entry).build()));
        return new MetadataChange(
                response.getVersion(),
                response.getProducerIds(),
                response.getOutcomesList().stream()
                        .map(one -> one.hasRefusal()
                                ? Optional.of(FaultCodec.decode(one.getRefusal()))
                                : Optional.<Fault>empty())
                        .toList());
    }

    @Override
    public <R extends CommandResult> R execute(int broker, int shard, ShardCommand<R> command, long deadlineNanos) {
        return CommandTypes.decodeResult(
                command,
                call(
                        broker,
                        deadlineNanos,
                        stub -> stub.execute(ExecuteRequest.newBuilder()
                                .setShard(shard)
                                .setCommand(CommandTypes.encode(command))
                                .build())));
    }

    @Override
    public List<UUID> dropTopics(int broker, int shard, List<UUID> topics, long deadlineNanos) {
        DropTopicsRequest request = DropTopicsRequest.newBuilder()
                .setShard(shard)
                .addAllTopicIds(topics.stream().map(IdBytes::of).toList())
                .build();
        return call(broker, deadlineNanos, stub -> stub.dropTopics(request)).getUnfinishedIdsList().stream()
                .map(IdBytes::id)
                .toList();
    }

    @Override
    public List<PositionStanding> positions(
            int broker, int shard, UUID group, List<PositionOrder> orders, long deadlineNanos) {
        PositionsRequest request = PositionCodec.encode(shard, group, orders);
        return PositionCodec.decode(call(broker, deadlineNanos, stub -> stub.positions(request)));
    }

    @Override
    public @Nullable FoundGroup findGroup(int broker, int shard, String name, long deadlineNanos) {
        FindGroupResponse response = call(
                broker,
                deadlineNanos,
                stub -> stub.findGroup(FindGroupRequest.newBuilder()
                        .setShard(shard)
                        .setName(name)
                        .build()));
        return response.getGroupId().isEmpty()
                ? null
                : new FoundGroup(IdBytes.id(response.getGroupId()), response.getHasMembers());
    }

    @Override
    public List<Bounds> bounds(int broker, int shard, UUID topic, Numbers wanted, long deadlineNanos) {
        return call(
                        broker,
                        deadlineNanos,
                        stub -> stub.bounds(BoundsRequest.newBuilder()
                                .setShard(shard)
                                .setTopicId(IdBytes.of(topic))
                                .setFrom(wanted.from())
                                .setTo(wanted.to())
                                .build()))
                .getPartitionsList()
                .stream()
                .map(one -> new Bounds(
                        one.getNumber(),
                        one.getLogStart(),
                        one.getLogEnd(),
                        one.getRecords(),
                        one.getBytes(),
                        new RetentionOutlook(
                                one.getOldestMillis(),
                                one.getExpiresMillis(),
                                one.getPinsList().stream()
                                        .map(pin -> new Pin(IdBytes.id(pin.getGroupId()), pin.getOffset()))
                                        .toList())))
                .toList();
    }

    /** Returns the status of another broker, with its replicas. Faults: as {@link RemoteShards}. */
    public BrokerStatus status(int broker, long deadlineNanos) {
        return StatusCodec.decode(call(broker, deadlineNanos, stub -> stub.status(StatusRequest.getDefaultInstance())));
    }

    /**
     * Creates a replica on another broker. The faults of this call and of those below are those of {@link PeerCalls}
     * and {@link RemoteShards}.
     */
    public void openReplica(int broker, int shard, long damage, long metadataVersion, long deadlineNanos) {
        var unused = call(
                broker,
                deadlineNanos,
                stub -> stub.openReplica(OpenReplicaRequest.newBuilder()
                        .setShard(shard)
                        .setDamage(damage)
                        .setMetadataVersion(metadataVersion)
                        .build()));
    }

    public void closeReplica(int broker, int shard, long metadataVersion, long deadlineNanos) {
        var unused = call(
                broker,
                deadlineNanos,
                stub -> stub.closeReplica(CloseReplicaRequest.newBuilder()
                        .setShard(shard)
                        .setMetadataVersion(metadataVersion)
                        .build()));
    }

    public void changeMembers(int broker, int shard, List<RaftVoter> from, List<RaftVoter> to, long deadlineNanos) {
        ChangeMembersRequest.Builder request = ChangeMembersRequest.newBuilder().setShard(shard);
        from.forEach(seat -> request.addFrom(StatusCodec.seat(seat)));
        to.forEach(seat -> request.addTo(StatusCodec.seat(seat)));
        var unused = call(broker, deadlineNanos, stub -> stub.changeMembers(request.build()));
    }

    public void handOver(int broker, int shard, RaftVoter to, long deadlineNanos) {
        var unused = call(
                broker,
                deadlineNanos,
                stub -> stub.handOver(HandOverRequest.newBuilder()
                        .setShard(shard)
                        .setTo(StatusCodec.seat(to))
                        .build()));
    }

    public void copyReplica(int broker, int shard, int source, long metadataVersion, long deadlineNanos) {
        var unused = call(
                broker,
                deadlineNanos,
                stub -> stub.copyReplica(CopyReplicaRequest.newBuilder()
                        .setShard(shard)
                        .setSource(source)
                        .setMetadataVersion(metadataVersion)
                        .build()));
    }

    /** Makes another broker create a checkpoint of its replica. Each call for its files has its own deadline. */
    public RemoteCheckpoint checkpoint(int broker, int shard) throws IOException {
        return RemoteCheckpoint.open(
                broker,
                shard,
                new RemoteCheckpoint.Calls(copies, () -> stub(broker, nanos.getAsLong() + CHECKPOINT_NANOS)));
    }

    /** Ends the copying of checkpoints from other brokers: calls for them fail now. */
    public void endCopies() {
        copies.cancel(null);
    }

    /** Checks the replica of another broker; the sink is notified on this thread. Faults: as {@link RemoteShards}. */
    public void check(int broker, CheckReplicaRequest request, CheckSink sink) {
        long timeoutNanos = request.getDeep()
                ? DEEP_CHECK_NANOS
                : TimeUnit.MILLISECONDS.toNanos(request.getPatienceMillis()) + CHECK_NANOS;
        try (Context.CancellableContext call = Context.current().withCancellation()) {
            AtomicBoolean isDone = new AtomicBoolean();
            call.run(() -> call(broker, nanos.getAsLong() + timeoutNanos, stub -> {
                Iterator<CheckReplicaPart> parts = stub.checkReplica(request);
                while (parts.hasNext() && !sink.isCancelled()) {
                    CheckReplicaPart part = parts.next();
                    sink.take(part);
                    isDone.set(part.getDone());
                }
                return true;
            }));
            if (!isDone.get() && !sink.isCancelled()) {
                throw Fault.unknown(ErrorCode.UNKNOWN_OUTCOME, "broker/" + broker, "The broker broke its answer off.")
                        .asException();
            }
        }
    }

    @Override
    public ErasedPart eraseStep(
            int broker, int shard, PartitionId id, Erasure.Target target, long from, long end, long deadlineNanos) {
        EraseStepRequest.Builder request = EraseStepRequest.newBuilder()
                .setShard(shard)
                .setTopicId(IdBytes.of(id.topic()))
                .setNumber(id.number())
                .setOffset(target.offset())
                .setFrom(from)
                .setEnd(end);
        if (target.key() != null) {
            request.setHasKey(true).setKey(ByteString.copyFrom(target.key()));
        }
        EraseStepResponse response = call(broker, deadlineNanos, stub -> stub.eraseStep(request.build()));
        return new ErasedPart(response.getNext(), response.getEnd(), response.getRecords(), response.getBytes());
    }

    /**
     * Returns the last erasure order that another broker's replica has completed on its disk. Faults: as
     * {@link RemoteShards}.
     */
    public long erasedTo(int broker, int shard, long deadlineNanos) {
        return call(
                        broker,
                        deadlineNanos,
                        stub -> stub.erasedTo(
                                ErasedToRequest.newBuilder().setShard(shard).build()))
                .getRaftIndex();
    }

    /**
     * Returns the bytes of an extent from another broker. Faults: as {@link RemoteShards}, CORRUPT, UNKNOWN_PARTITION
     * where it has no such extent.
     */
    public ByteBuffer extent(
            int broker, int shard, int partition, long baseOffset, long lastOffset, int length, long deadlineNanos) {
        ByteBuffer bytes = ByteBuffer.allocate(length);
        boolean isWhole = call(broker, deadlineNanos, stub -> {
            Iterator<ReadExtentPart> parts = stub.readExtent(ReadExtentRequest.newBuilder()
                    .setShard(shard)
                    .setPartition(partition)
                    .setBaseOffset(baseOffset)
                    .setLastOffset(lastOffset)
                    .setLength(length)
                    .build());
            while (parts.hasNext()) {
                ByteString data = parts.next().getData();
                if (data.size() > bytes.remaining()) {
                    return false;
                }
                data.copyTo(bytes);
            }
            return !bytes.hasRemaining();
        });
        if (!isWhole) {
            throw Fault.unknown(ErrorCode.UNKNOWN_OUTCOME, "broker/" + broker, "The broker gave not as many bytes.")
                    .asException();
        }
        return bytes.flip();
    }

    /** Follows the metadata from its leader, until the stream ends or is closed. Faults: the leader is not known. */
    public MetadataStream watch(int broker, MetadataStream.Listener listener) throws FaultException {
        MetadataStream stream = new MetadataStream(listener);
        stream.begin(PeerServiceGrpc.newStub(channelTo(broker))
                .withInterceptors(headers(broker).sent())
                .watchMetadata(stream));
        return stream;
    }

    @Override
    public void close() {
        endCopies();
        connections.values().forEach(PeerClient::close);
    }
}
