package io.millrace.broker.member;

import io.grpc.MethodDescriptor;
import io.grpc.stub.StreamObserver;
import io.millrace.broker.cluster.Address;
import io.millrace.broker.cluster.Forming;
import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.cluster.Member;
import io.millrace.broker.cluster.Peer;
import io.millrace.broker.leader.PeerTransport;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.replica.ImageParts;
import io.millrace.broker.metadata.routing.SimulatedNetwork;
import io.millrace.broker.ops.BrokerStatus;
import io.millrace.broker.peer.Discovery;
import io.millrace.broker.peer.MetadataStream;
import io.millrace.broker.peer.StatusCodec;
import io.millrace.common.Futures;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.internal.v1.StatusRequest;
import io.millrace.internal.v1.WatchMetadataRequest;
import io.millrace.protocol.Faults;
import io.millrace.testing.Simulation;
import java.io.InputStream;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;

/**
 * The calls of one {@link ModelBroker}, in place of its {@code PeerClient}. A node of the {@link SimulatedNetwork} is an
 * address, so a call reaches whichever process listens there.
 */
final class ModelCalls implements Discovery, PeerTransport {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** The only call on the network. Its request is the code that the receiver runs. */
    private static final MethodDescriptor<Function<ModelBroker, ?>, Object> CALL = MethodDescriptor.newBuilder(
                    new NeverEncoded<Function<ModelBroker, ?>>(), new NeverEncoded<Object>())
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName("model/Call")
            .build();

    final SimulatedNetwork.Node node;
    private final MembershipModel model;
    private final ModelBroker caller;

    ModelCalls(MembershipModel model, Address address, ModelBroker caller) {
        this.model = model;
        this.caller = caller;
        node = model.network.start(address.port(), new LeaderTable(), () -> ClusterImage.EMPTY);
        node.router().handlers().register(CALL, (request, deadline) -> request.apply(caller));
    }

    @Override
    public Forming.Answer hello(Address address, long timeoutNanos) {
        Member self = caller.self();
        try {
            return new Forming.Answer.Told(
                    await(send(address, node.getAsLong() + timeoutNanos, receiver -> receiver.hello(self))));
        } catch (FaultException e) {
            return e.fault().code() == ErrorCode.UNKNOWN_OUTCOME
                    ? new Forming.Answer.Silent(e.fault().message())
                    : new Forming.Answer.Refused(e.fault());
        }
    }

    @Override
    public BrokerStatus status(int broker, long deadlineNanos) {
        return StatusCodec.decode(await(
                call(broker, PeerServiceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance(), deadlineNanos)));
    }

    @Override
    public <Q, A> CompletableFuture<A> call(int broker, MethodDescriptor<Q, A> method, Q request, long deadlineNanos) {
        return sendTo(
                broker,
                method,
                deadlineNanos,
                receiver -> receiver.router.await(
                        receiver.router.deadline(TIMEOUT),
                        scope -> receiver.router.handlers().call(method, request, scope)));
    }

    @Override
    public MetadataStream watch(int broker, MetadataStream stream) {
        stream.begin(new IgnoredRequests());
        long deadlineNanos = node.getAsLong() + TIMEOUT.toNanos();
        var _ = sendTo(broker, PeerServiceGrpc.getWatchMetadataMethod(), deadlineNanos, receiver -> receiver)
                .whenComplete((leader, failure) -> {
                    if (failure == null) {
                        model.simulation.after(0, () -> deliver(leader, stream, Long.MIN_VALUE));
                    } else {
                        stream.onError(failure);
                    }
                });
        return stream;
    }

    private void deliver(ModelBroker leader, MetadataStream stream, long sentVersion) {
        if (!leader.leads() || !leader.isUp() || !caller.isUp()) {
            stream.onError(unreachable());
        } else if (!stream.isEnded()) {
            ClusterImage image = leader.view.image();
            if (image.version() > sentVersion) {
                ImageParts.split(image, ClusterImage.EMPTY).forEach(stream::onNext);
            }
            model.simulation.after(
                    model.simulation.between(1, 500 * Simulation.MILLIS),
                    () -> deliver(leader, stream, image.version()));
        }
    }

    private <A> CompletableFuture<A> sendTo(
            int broker, MethodDescriptor<?, ?> method, long deadlineNanos, Function<ModelBroker, A> handler) {
        Peer known = caller.joining.peer(broker);
        if (known == null) {
            return CompletableFuture.failedFuture(unreachable());
        }
        Member self = caller.self();
        return send(known.address(), deadlineNanos, receiver -> {
            receiver.admit(self, known, method);
            return handler.apply(receiver);
        });
    }

    /** A call to an address without a process fails at once if the machine is up, and otherwise at its deadline. */
    @SuppressWarnings("unchecked") // The response is the result of the handler.
    private <A> CompletableFuture<A> send(Address address, long deadlineNanos, Function<ModelBroker, A> handler) {
        return model.at(address) == null && model.simulation.chance(70)
                ? CompletableFuture.failedFuture(unreachable())
                : (CompletableFuture<A>) node.call(address.port(), CALL, handler, deadlineNanos);
    }

    private static FaultException unreachable() {
        return Faults.unknown(ErrorCode.UNKNOWN_OUTCOME, "", "The connection failed.");
    }

    private <A> A await(CompletableFuture<A> response) {
        node.await(response);
        try {
            return response.join();
        } catch (CompletionException e) {
            throw (FaultException) Futures.unwrap(e);
        }
    }

    private static final class NeverEncoded<T> implements MethodDescriptor.Marshaller<T> {
        @Override
        public InputStream stream(T value) {
            throw new UnsupportedOperationException();
        }

        @Override
        public T parse(InputStream stream) {
            throw new UnsupportedOperationException();
        }
    }

    /** The simulated leader does not wait for confirmations. */
    private static final class IgnoredRequests implements StreamObserver<WatchMetadataRequest> {
        @Override
        public void onNext(WatchMetadataRequest request) {}

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {}
    }
}
