package io.millrace.amqp.server;

import io.millrace.amqp.publish.Envelope;
import io.millrace.amqp.publish.Publisher;
import io.millrace.amqp.state.ContentAssembly;
import io.millrace.amqp.state.Outstanding;
import io.millrace.amqp.topology.AmqpExchanges;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.AmqpFrame;
import io.millrace.amqp.wire.AmqpFrameWriter;
import io.millrace.amqp.wire.ClientMethod.Publish;
import io.millrace.amqp.wire.ReplyCode;
import io.millrace.amqp.wire.ServerMethod;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Grant;
import io.millrace.broker.admission.Lane;
import io.millrace.error.Fault;
import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The messages that a client publishes on a channel. An incomplete message is charged to the connection's {@link Inbox}.
 * A complete one is routed, and moves to the heap when it has memory for all its queues.
 */
final class Publishes {
    /** The id of basic.publish, for replies that come after the method. */
    private static final int PUBLISH = 60 << 16 | 40;

    /** How long a large message waits for the memory to be returned. Meanwhile it delays other large uploads. */
    private static final int RETURN_WAIT_SECONDS = 3;

    private final AmqpConnection connection;
    private final Services services;
    private final Inbox inbox;
    private final int channel;
    private final Outstanding outstanding;
    private final AmqpExchanges exchanges;
    private final DirectReplies replies;
    private final ContentAssembly assembly;

    private @Nullable ConfirmSender confirms;

    /** The messages that wait for a commit; null: the channel has no transactions. */
    private @Nullable List<Routed> uncommitted;

    /** Not null while the complete message waits for memory, and the connection with it. */
    private @Nullable Grant awaited;

    /** The number of messages that wait to be stored. */
    private int inFlight;

    Publishes(AmqpConnection connection, int channel, Outstanding outstanding, DirectReplies replies) {
        this.connection = connection;
        this.services = connection.services();
        this.inbox = connection.inbox();
        this.channel = channel;
        this.outstanding = outstanding;
        this.exchanges = connection.exchanges();
        this.replies = replies;
        this.assembly = new ContentAssembly(connection.socket().alloc());
    }

    /**
     * Where a message goes.
     *
     * @param bytes the memory that the message takes
     */
    private record Route(Publish method, Envelope envelope, long bytes) {
        boolean isReturned() {
            return !envelope.isRouted() && method.mandatory();
        }

        /** Returns the lane of the message's memory; null: it is dropped at once, or is a small reply. */
        @Nullable
        Lane lane(Publisher publisher) {
            if (envelope.isRouted()) {
                return publisher.lane();
            }
            return method.mandatory() && bytes > Admission.SMALL_BYTES ? Lane.SOCKET : null;
        }
    }

    /** @param grant null: the message needs none, or belongs to a transaction */
    private record Routed(
            Route route, byte[] body, @Nullable Grant grant) {}

    void select() {
        if (uncommitted != null) {
            throw AmqpException.preconditionFailed("cannot switch from tx to confirm mode");
        }
        if (confirms == null) {
            confirms = new ConfirmSender(connection, channel);
        }
    }

    void selectTransactions() {
        if (confirms != null) {
            throw AmqpException.preconditionFailed("cannot switch from confirm to tx mode");
        }
        if (uncommitted == null) {
            uncommitted = new ArrayList<>();
        }
    }

    boolean isConfirming() {
        return confirms != null;
    }

    /** Returns the number of messages whose confirm waits for their queues. */
    int unconfirmed() {
        return confirms == null ? 0 : inFlight;
    }

    boolean isTransactional() {
        return uncommitted != null;
    }

    boolean hasWaitingMessages() {
        return inFlight > 0 || assembly.isBegun();
    }

    boolean isArriving() {
        return assembly.isBegun();
    }

    void begin(Publish publish) {
        if (publish.immediate()) {
            throw new AmqpException(ReplyCode.NOT_IMPLEMENTED, "immediate=true");
        }
        exchanges.checkPublish(publish.exchange());
        assembly.begin(publish);
    }

    void header(AmqpFrame.OfHeader header) {
        assembly.header(header.bodySize(), header.properties(), services.maxBodyBytes());
        inbox.expect(assembly.expectedBytes());
        inbox.arrived(assembly.arrivedBytes());
        inbox.checkInterleaved();
        connection.publishGate().admit(assembly.expectedBytes());
        publishIfComplete();
    }

    void body(ByteBuf part) {
        inbox.arrived(assembly.body(part));
        publishIfComplete();
    }

    private void publishIfComplete() {
        if (assembly.isComplete()) {
            try {
                publish(route());
            } catch (AmqpException e) {
                connection.failed(channel, PUBLISH, e);
            }
        }
    }

    /** Checks and routes the complete message. Its parsed headers do not outlive this call. */
    private Route route() {
        Publish method = assembly.method();
        Envelope envelope = Envelope.published(
                exchanges,
                method.exchange(),
                method.routingKey(),
                assembly.properties(),
                connection.user(),
                this::checkQueues);
        if (envelope.wantsDirectReply()) {
            envelope = envelope.withReplyTo(replies.address());
        }
        return new Route(method, envelope, envelope.bytes() + assembly.bodyBytes());
    }

    private void checkQueues(List<String> queues) {
        if (connection.caller().access() != null) {
            Rights.check(connection.caller(), Rights.ofRoutes(queues));
        }
    }

    private void publish(Route route) {
        List<Routed> transaction = uncommitted;
        if (transaction != null) {
            if (!connection.stateLimits().transactions().tryAdd(route.bytes())) {
                throw AmqpException.preconditionFailed(
                        "the messages of all open transactions exceed a quarter of limits.bytes-in-flight; commit more often");
            }
            transaction.add(take(route, null));
            return;
        }
        Lane lane = route.lane(services.publisher());
        Grant grant = lane == null ? null : services.admission().tryAdmit(connection.caller(), lane, route.bytes());
        if (lane == null || grant != null) {
            send(take(route, grant));
        } else {
            awaitMemory(lane, route.bytes());
        }
    }

    private void awaitMemory(Lane lane, long bytes) {
        EventLoop loop = connection.loop();
        connection.hold();
        Grant wanted = services.admission()
                .admit(
                        connection.caller(),
                        lane,
                        bytes,
                        Runnable::run,
                        grant -> loop.execute(() -> granted(lane, grant)));
        awaited = wanted;
        if (lane == Lane.SOCKET) {
            var _ = loop.schedule(() -> refuseReturn(wanted), RETURN_WAIT_SECONDS, TimeUnit.SECONDS);
        }
    }

    /** Routes the message again, since a waiting connection must not hold a list of thousands of queues. */
    private void granted(Lane lane, Grant grant) {
        if (awaited != grant) {
            return; // the channel has ended, and has closed the grant
        }
        awaited = null;
        try {
            Route route = route();
            if (route.lane(services.publisher()) == lane) {
                grant.settle(route.bytes());
                send(take(route, grant));
            } else {
                grant.close();
                publish(route);
            }
        } catch (AmqpException e) {
            grant.close();
            connection.failed(channel, PUBLISH, e);
        }
        connection.release();
    }

    private void refuseReturn(Grant wanted) {
        if (awaited == wanted) {
            connection.failed(
                    channel,
                    PUBLISH,
                    AmqpException.preconditionFailed(
                            "a mandatory message is unroutable, and the broker does not have enough memory to return it"));
        }
    }

    /** Moves the complete message to the heap. */
    private Routed take(Route route, @Nullable Grant grant) {
        connection
                .publishGate()
                .chargeCopies(assembly.expectedBytes() * (route.envelope().copies() - 1));
        byte[] body = !route.envelope().isRouted() && !route.isReturned() ? new byte[0] : assembly.takeBody();
        drop();
        return new Routed(route, body, grant);
    }

    private void drop() {
        inbox.release(assembly.expectedBytes(), assembly.arrivedBytes());
        assembly.drop();
    }

    private void send(Routed message) {
        Consumer<@Nullable Fault> stored = confirms == null ? this::storedWithoutConfirm : confirms.next();
        if (message.route().envelope().targets().isEmpty()) { // the confirm of a direct reply waits for no other broker
            send(message, fault -> {});
            stored.accept(null);
        } else {
            send(message, stored);
        }
    }

    /**
     * Passes a message to its queues, or returns it to the client.
     *
     * @param stored called with the fault; null: all queues have the message, or there are none
     */
    private void send(Routed message, Consumer<@Nullable Fault> stored) {
        Route route = message.route();
        if (!route.envelope().isRouted()) {
            services.unroutable()
                    .add(
                            connection.caller().qualify(route.method().exchange()),
                            route.method().routingKey());
            if (route.isReturned()) {
                returned(message);
            }
            stored.accept(null);
            return;
        }
        outstanding.add(1);
        inFlight++;
        int begun = connection.pending().begin();
        connection.publishGate().notifyIfBlocked();
        Grant grant = message.grant(); // the callback must not retain the body
        services.publisher()
                .publish(
                        route.envelope(),
                        message.body(),
                        fault -> connection.loop().execute(() -> {
                            inFlight--;
                            connection.pending().end(begun);
                            if (grant != null) {
                                grant.close();
                            }
                            stored.accept(fault);
                            outstanding.done(1);
                        }));
    }

    /** Sends the messages of the transaction. The future fails if one of them was not stored. */
    CompletableFuture<Void> commit() {
        List<CompletableFuture<?>> all = new ArrayList<>();
        for (Routed message : takeUncommitted()) {
            CompletableFuture<Void> one = new CompletableFuture<>();
            all.add(one);
            long bytes = message.route().bytes();
            send(message, fault -> {
                connection.stateLimits().transactions().change(-bytes);
                if (fault == null) {
                    one.complete(null);
                } else {
                    one.completeExceptionally(AmqpException.preconditionFailed("partial tx completion"));
                }
            });
        }
        return CompletableFuture.allOf(all.toArray(CompletableFuture[]::new));
    }

    /** Drops the messages of the transaction. */
    void rollback() {
        takeUncommitted()
                .forEach(message -> connection
                        .stateLimits()
                        .transactions()
                        .change(-message.route().bytes()));
    }

    private List<Routed> takeUncommitted() {
        List<Routed> transaction = uncommitted;
        if (transaction == null) {
            return List.of();
        }
        List<Routed> all = List.copyOf(transaction);
        transaction.clear();
        return all;
    }

    private void returned(Routed message) {
        Publish method = message.route().method();
        AmqpFrameWriter frames = AmqpFrameWriter.content(
                channel,
                ServerMethod.returned(ReplyCode.NO_ROUTE, method.exchange(), method.routingKey()),
                message.route().envelope().message(message.body()).properties(),
                message.body(),
                connection.handshake().frame());
        Grant grant = message.grant();
        if (grant != null) {
            grant.awaitClient(connection::evict);
        }
        connection.outbox().reply(frames, grant == null ? null : isWritten -> grant.close());
    }

    private void storedWithoutConfirm(@Nullable Fault fault) {
        if (fault != null && !Publisher.isRefusal(fault)) {
            // The client can learn of the loss in no other way.
            connection.fail(
                    new AmqpException(ReplyCode.INTERNAL_ERROR, "failed to store a message: " + fault.message()),
                    PUBLISH);
        }
    }

    void end() {
        if (confirms != null) {
            confirms.end();
        }
        rollback();
        drop();
        if (awaited != null) {
            awaited.close();
            awaited = null;
            connection.loop().execute(connection::release);
        }
    }
}
