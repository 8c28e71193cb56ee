package io.millrace.amqp.reply;

import com.google.protobuf.UnsafeByteOperations;
import io.millrace.amqp.queue.Message;
import io.millrace.broker.frontend.FrontEndContext;
import io.millrace.broker.leader.CallScope;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.name.Namespace;
import io.millrace.internal.v1.DeliverRepliesRequest;
import io.millrace.internal.v1.DeliverRepliesResponse;
import io.millrace.internal.v1.DirectReply;
import io.millrace.internal.v1.FindReplyConsumerRequest;
import io.millrace.internal.v1.FindReplyConsumerResponse;
import io.millrace.internal.v1.PeerServiceGrpc;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

/** Passes direct replies to their channels, on this broker or on another one. Nothing is stored. Thread safe. */
public final class ReplyRoutes {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** Extends the timeout of a large call. Equals 10 MB/s. */
    private static final long NANOS_PER_BYTE = 100;

    private final Supplier<ClusterImage> image;
    private final FrontEndContext context;
    private final Router brokers;
    private final SecureRandom random = new SecureRandom();
    private final Map<ReplyAddress, Receiver> receivers = new ConcurrentHashMap<>();
    private final Map<Integer, ReplyRelay> relays = new ConcurrentHashMap<>();
    private final LongAdder dropped = new LongAdder();

    /** A channel that consumes replies. */
    public interface Receiver {
        /** Takes a reply, or reports it as {@link #dropped}. Any thread; does not block. */
        void receive(Message reply);
    }

    public ReplyRoutes(Supplier<ClusterImage> image, FrontEndContext context) {
        this.image = image;
        this.context = context;
        this.brokers = context.router();
        brokers.handlers().register(PeerServiceGrpc.getDeliverRepliesMethod(), (request, deadline) -> deliver(request));
        brokers.handlers().register(PeerServiceGrpc.getFindReplyConsumerMethod(), (request, deadline) -> find(request));
        context.metrics()
                .counter(
                        "millrace.amqp.replies.dropped",
                        "Direct replies that were dropped because their consumer was gone, unreachable or too slow",
                        dropped::sum);
    }

    public ReplyAddress register(Namespace namespace, Receiver receiver) {
        ReplyAddress address = ReplyAddress.create(namespace, brokers.self(), random);
        receivers.put(address, receiver);
        return address;
    }

    public void unregister(ReplyAddress address) {
        receivers.remove(address);
    }

    /** Counts a reply that its consumer will not get. */
    public void dropped() {
        dropped.increment();
    }

    /** @param done called once, on any thread, when the reply no longer needs the publisher's memory */
    public void send(ReplyAddress address, Message reply, Runnable done) {
        int broker = address.broker();
        if (isOther(broker)) {
            relays.computeIfAbsent(broker, this::newRelay)
                    .add(
                            DirectReply.newBuilder()
                                    .setConsumer(address.encode())
                                    .setRoutingKey(reply.routingKey())
                                    .setProperties(UnsafeByteOperations.unsafeWrap(reply.properties()))
                                    .setBody(UnsafeByteOperations.unsafeWrap(reply.body()))
                                    .build(),
                            done);
        } else {
            deliver(address, reply);
            done.run();
        }
    }

    /** Returns whether the channel still consumes replies. One on an unreachable broker does not. */
    public CompletableFuture<Boolean> exists(ReplyAddress address) {
        if (!isOther(address.broker())) {
            return CompletableFuture.completedFuture(receivers.containsKey(address));
        }
        FindReplyConsumerRequest request = FindReplyConsumerRequest.newBuilder()
                .setConsumer(address.encode())
                .build();
        return brokers.send(scope(0), address.broker(), PeerServiceGrpc.getFindReplyConsumerMethod(), request)
                .handle((response, failure) -> failure == null && response.getExists());
    }

    private boolean isOther(int broker) {
        return broker != brokers.self() && image.get().brokers().containsKey(broker);
    }

    private ReplyRelay newRelay(int broker) {
        return new ReplyRelay(
                request -> brokers.send(
                        scope(request.getSerializedSize()), broker, PeerServiceGrpc.getDeliverRepliesMethod(), request),
                dropped::add);
    }

    private CallScope scope(int bytes) {
        return new CallScope(Runnable::run, brokers.clock(), deadline(bytes));
    }

    private long deadline(int bytes) {
        return context.nanos().getAsLong() + TIMEOUT.toNanos() + bytes * NANOS_PER_BYTE;
    }

    private DeliverRepliesResponse deliver(DeliverRepliesRequest request) {
        for (DirectReply reply : request.getRepliesList()) {
            deliver(
                    ReplyAddress.decode(reply.getConsumer()),
                    new Message(
                            "",
                            reply.getRoutingKey(),
                            reply.getProperties().toByteArray(),
                            reply.getBody().toByteArray()));
        }
        return DeliverRepliesResponse.getDefaultInstance();
    }

    private void deliver(ReplyAddress address, Message reply) {
        receivers.getOrDefault(address, any -> dropped()).receive(reply);
    }

    private FindReplyConsumerResponse find(FindReplyConsumerRequest request) {
        return FindReplyConsumerResponse.newBuilder()
                .setExists(receivers.containsKey(ReplyAddress.decode(request.getConsumer())))
                .build();
    }
}
