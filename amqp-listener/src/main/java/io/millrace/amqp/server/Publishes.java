package io.millrace.amqp.server;

import io.millrace.amqp.core.AmqpExchanges;
import io.millrace.amqp.core.AmqpQueue;
import io.millrace.amqp.core.Message;
import io.millrace.amqp.core.Publisher;
import io.millrace.amqp.core.RouteCache;
import io.millrace.amqp.route.RoutedMessage;
import io.millrace.amqp.state.ContentAssembly;
import io.millrace.amqp.state.Outstanding;
import io.millrace.amqp.state.RoutingKeys;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.ClientMethod.Publish;
import io.millrace.amqp.wire.Frame;
import io.millrace.amqp.wire.FrameWriter;
import io.millrace.amqp.wire.Properties;
import io.millrace.amqp.wire.ReplyCode;
import io.millrace.amqp.wire.ServerMethod;
import io.millrace.error.Fault;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The messages that a client publishes on a channel. The path of a message avoids capturing lambdas: without the
 * optimising compiler, each one is allocated by a native call.
 */
final class Publishes {
    private final Connection connection;
    private final Services services;
    private final int channel;
    private final Outstanding outstanding;
    private final AmqpExchanges exchanges;
    private final RouteCache routes;
    private final ContentAssembly assembly = new ContentAssembly();
    private final Consumer<@Nullable Fault> withoutConfirm = this::storedWithoutConfirm;
    private final Consumer<BodyMemory.Claim> onClaim = this::claimed;
    private BodyMemory.@Nullable Claim claim;
    private @Nullable ConfirmSender confirms;

    /** The messages that wait for a commit; null: the channel has no transactions. */
    private @Nullable List<Routed> uncommitted;

    /** The number of messages that wait for memory, or to be stored. */
    private int waiting;

    private boolean isEnded;

    Publishes(Connection connection, int channel, Outstanding outstanding) {
        this.connection = connection;
        this.services = connection.services();
        this.channel = channel;
        this.outstanding = outstanding;
        this.exchanges = connection.exchanges();
        this.routes = new RouteCache(exchanges);
    }

    /** A message, and the queues that it goes to. */
    private record Routed(
            ContentAssembly.Content content, Properties read, List<AmqpQueue> queues, BodyMemory.Claim held) {
        /** An estimate of the objects of a message. */
        private static final int MESSAGE_BYTES = 768;

        /** An estimate of the further objects for each queue. */
        private static final int QUEUE_BYTES = 256;

        /** Returns the memory that the message takes. Its properties are there as bytes, and parsed. */
        long bytes() {
            return content.body().length
                    + 4L * content.properties().length
                    + MESSAGE_BYTES
                    + (long) QUEUE_BYTES * queues.size();
        }
    }

    void select() {
        if (uncommitted != null) {
            throw new AmqpException(ReplyCode.PRECONDITION_FAILED, "cannot switch from tx to confirm mode");
        }
        if (confirms == null) {
            confirms = new ConfirmSender(connection, channel);
        }
    }

    void selectTransactions() {
        if (confirms != null) {
            throw new AmqpException(ReplyCode.PRECONDITION_FAILED, "cannot switch from confirm to tx mode");
        }
        if (uncommitted == null) {
            uncommitted = new ArrayList<>();
        }
    }

    boolean isTransactional() {
        return uncommitted != null;
    }

    boolean hasWaitingMessages() {
        return waiting > 0;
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

    void header(Frame.OfHeader header) {
        assembly.header(header.bodySize(), header.properties(), services.maxBodyBytes());
        connection.memory().check(header.bodySize());
        connection.holdWhileBlocked();
        connection.hold();
        waiting++;
        connection.memory().claim(header.bodySize(), onClaim);
    }

    private void claimed(BodyMemory.Claim memory) {
        waiting--;
        if (isEnded) {
            memory.close();
        } else {
            claim = memory;
            poll();
        }
        connection.release();
    }

    void body(byte[] bytes) {
        assembly.body(bytes);
        poll();
    }

    private void poll() {
        ContentAssembly.Content content = assembly.poll();
        BodyMemory.Claim held = claim;
        if (content != null && held != null) {
            claim = null;
            held.arrived();
            try {
                publish(content, held);
            } catch (AmqpException e) {
                connection.failed(channel, PUBLISH, e);
            }
        }
    }

    /** The id of basic.publish, for replies that come after the method. */
    private static final int PUBLISH = 60 << 16 | 40;

    private void publish(ContentAssembly.Content content, BodyMemory.Claim held) {
        Publish method = content.method();
        Properties read;
        List<String> keys;
        try {
            read = properties(content);
            keys = RoutingKeys.of(method.routingKey(), read.headers());
            if (method.exchange().isEmpty() && connection.caller().access() != null) {
                Rights.check(connection.caller(), Rights.ofRoutes(keys));
            }
        } catch (AmqpException e) {
            held.close();
            throw e;
        }
        List<AmqpQueue> queues = routes.route(method.exchange(), new RoutedMessage(keys, read.headers()));
        Routed message = new Routed(content, read, queues, held);
        held.settle(message.bytes());
        List<Routed> transaction = uncommitted;
        if (transaction != null) {
            add(transaction, message);
            return;
        }
        send(message, confirms == null ? withoutConfirm : confirms.next());
    }

    private void add(List<Routed> transaction, Routed message) {
        try {
            services.uncommitted().add(message.bytes());
        } catch (AmqpException e) {
            message.held().close();
            throw e;
        }
        transaction.add(message);
    }

    /**
     * Passes a message to its queues, or returns it to the client.
     *
     * @param stored called with the fault; null: all queues have the message, or there are none
     */
    private void send(Routed message, Consumer<@Nullable Fault> stored) {
        ContentAssembly.Content content = message.content();
        if (message.queues().isEmpty()) {
            message.held().close();
            if (content.method().mandatory()) {
                returned(content);
            }
            stored.accept(null);
            return;
        }
        outstanding.add(1);
        waiting++;
        connection.holdWhileBlocked();
        Publish method = content.method();
        services.publisher()
                .publish(
                        message.queues(),
                        new Message(
                                method.exchange(),
                                method.routingKey(),
                                stored(content, message.read()),
                                content.body()),
                        message.read(),
                        new InFlight(message.held(), stored));
    }

    /** A message whose queues have not answered yet. Their answer arrives on any thread. */
    private final class InFlight implements Consumer<@Nullable Fault>, Runnable {
        private final BodyMemory.Claim held;
        private final Consumer<@Nullable Fault> stored;
        private @Nullable Fault fault;

        InFlight(BodyMemory.Claim held, Consumer<@Nullable Fault> stored) {
            this.held = held;
            this.stored = stored;
        }

        @Override
        public void accept(@Nullable Fault answer) {
            fault = answer;
            connection.loop().execute(this);
        }

        @Override
        public void run() {
            waiting--;
            held.close();
            stored.accept(fault);
            outstanding.done(1);
        }
    }

    /** Sends the messages of the transaction. The future fails if one of them was not stored. */
    CompletableFuture<Void> commit() {
        List<CompletableFuture<?>> all = new ArrayList<>();
        for (Routed message : takeUncommitted()) {
            CompletableFuture<Void> one = new CompletableFuture<>();
            all.add(one);
            send(message, fault -> {
                if (fault == null) {
                    one.complete(null);
                } else {
                    one.completeExceptionally(
                            new AmqpException(ReplyCode.PRECONDITION_FAILED, "partial tx completion"));
                }
            });
        }
        return CompletableFuture.allOf(all.toArray(CompletableFuture[]::new));
    }

    /** Drops the messages of the transaction. */
    void rollback() {
        takeUncommitted().forEach(message -> message.held().close());
    }

    private List<Routed> takeUncommitted() {
        List<Routed> transaction = uncommitted;
        if (transaction == null) {
            return List.of();
        }
        List<Routed> all = List.copyOf(transaction);
        transaction.clear();
        all.forEach(message -> services.uncommitted().remove(message.bytes()));
        return all;
    }

    private Properties properties(ContentAssembly.Content content) {
        Properties read = Properties.readPublished(content.properties());
        String expiration = read.expiration();
        if (expiration != null && !expiration.matches("[0-9]{1,18}")) {
            throw new AmqpException(ReplyCode.PRECONDITION_FAILED, "invalid expiration '" + expiration + "'");
        }
        String claimed = read.userId();
        if (claimed != null && !claimed.equals(connection.user())) {
            throw new AmqpException(
                    ReplyCode.PRECONDITION_FAILED,
                    "user_id property set to '" + claimed + "' but authenticated user was '" + connection.user() + "'");
        }
        return read;
    }

    /** Returns the properties that consumers get. They do not learn of the hidden routing keys. */
    private static byte[] stored(ContentAssembly.Content content, Properties read) {
        return read.headers().containsKey(RoutingKeys.BCC)
                ? Properties.edited(content.properties(), Map.of(), Set.of(RoutingKeys.BCC), true)
                : content.properties();
    }

    private void returned(ContentAssembly.Content content) {
        ByteBuf out = connection.socket().alloc().buffer();
        FrameWriter.content(
                out,
                channel,
                ServerMethod.returned(
                        ReplyCode.NO_ROUTE,
                        content.method().exchange(),
                        content.method().routingKey()),
                content.properties(),
                content.body(),
                connection.handshake().frame());
        var unused = connection.socket().write(out);
    }

    private void storedWithoutConfirm(@Nullable Fault fault) {
        if (fault != null && !Publisher.isRefusal(fault)) {
            // The client can learn of the loss in no other way.
            connection.fail(
                    new AmqpException(ReplyCode.INTERNAL_ERROR, "a message was not stored: " + fault.message()),
                    PUBLISH);
        }
    }

    void end() {
        isEnded = true;
        if (confirms != null) {
            confirms.end();
        }
        rollback();
        assembly.drop();
        BodyMemory.Claim held = claim;
        if (held != null) {
            claim = null;
            held.close();
        }
    }
}
