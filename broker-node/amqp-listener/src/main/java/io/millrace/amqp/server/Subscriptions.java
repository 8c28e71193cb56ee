package io.millrace.amqp.server;

import io.millrace.amqp.consume.LeasedMessage;
import io.millrace.amqp.consume.QueueWorker;
import io.millrace.amqp.consume.QueueWorker.Arrived;
import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.queue.Message;
import io.millrace.amqp.state.Outstanding;
import io.millrace.amqp.state.ReadAhead;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.AmqpFrameWriter;
import io.millrace.amqp.wire.ClientMethod;
import io.millrace.amqp.wire.ReplyCode;
import io.millrace.amqp.wire.ServerMethod;
import io.millrace.broker.queue.worker.DeliveryWindow;
import io.millrace.broker.queue.worker.Reservation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The consumers of a channel. */
final class Subscriptions implements QueueWorker.Client {
    private static final int MAX_CONSUMERS = 1_000;
    private static final String PRIORITY = "x-priority";
    private static final String STREAM_OFFSET = "x-stream-offset";
    private static final String DIRECT_REPLY_TO = "amq.rabbitmq.reply-to";

    private final AmqpConnection connection;
    private final int channel;
    private final Outstanding outstanding;
    private final HeldMessages messages;
    private final PausableWindow window;
    private final Map<String, AmqpConsumer> byTag = new HashMap<>();
    private final Map<QueueWorker, AmqpConsumer> byWorker = new HashMap<>();

    /** Consumers whose cancel waits for the last message. */
    private final Set<AmqpConsumer> cancelled = new HashSet<>();

    /** The ends of the sessions with auto-delete queues. */
    private final List<CompletableFuture<?>> autoDeleting = new ArrayList<>();

    private int prefetch;

    /** The number of messages that all consumers of the channel take without an ack; 0: unlimited. */
    private int common;

    private boolean isEnded;

    Subscriptions(AmqpConnection connection, int channel, Outstanding outstanding) {
        this.connection = connection;
        this.channel = channel;
        this.outstanding = outstanding;
        this.messages = new HeldMessages(connection, outstanding, this::room);
        this.window = connection.windows().consumers();
    }

    @Override
    public DeliveryWindow window() {
        return window;
    }

    /** Returns the messages that the client has. */
    HeldMessages messages() {
        return messages;
    }

    /**
     * Sets the number of unacked messages: for the consumers that begin from now on, or for all consumers of the channel
     * together.
     */
    void prefetch(ClientMethod.Qos qos) {
        if (qos.prefetchSize() != 0) {
            throw new AmqpException(ReplyCode.NOT_IMPLEMENTED, "prefetch_size!=0 (" + qos.prefetchSize() + ")");
        }
        if (!qos.global()) {
            prefetch = qos.prefetchCount();
            return;
        }
        common = qos.prefetchCount();
        List<AmqpConsumer> counted = new ArrayList<>();
        for (AmqpConsumer subscription : byWorker.values()) {
            if (common > 0 && subscription.count()) {
                subscription.worker().drain(); // it has credit for more messages than fit
            } else {
                counted.add(subscription);
            }
        }
        int room = room();
        for (AmqpConsumer subscription : counted) {
            room = fill(subscription, room);
        }
    }

    /** Uses the room that a consumer has left. With a common limit the others are the first to get it. */
    private void room(AmqpConsumer left) {
        int room = room();
        if (common > 0) {
            for (AmqpConsumer each : List.copyOf(byWorker.values())) {
                if (each != left) {
                    room = fill(each, room);
                }
            }
        }
        fill(left, room);
    }

    private int room() {
        return common == 0
                ? Integer.MAX_VALUE
                : ReadAhead.room(common, ackWindow(), messages.sum(ReadAhead::sent), messages.sum(ReadAhead::pending));
    }

    private int ackWindow() {
        return connection.services().ackWindow();
    }

    void consume(ClientMethod.Consume method, String queueName) {
        String tag = method.tag().isEmpty() ? "amq.ctag-" + UUID.randomUUID() : method.tag();
        if (byTag.containsKey(tag)) {
            throw new AmqpException(ReplyCode.NOT_ALLOWED, "attempt to reuse consumer tag '" + tag + "'");
        }
        if (byTag.size() == MAX_CONSUMERS) {
            throw new AmqpException(
                    ReplyCode.RESOURCE_ERROR, "a channel can have at most " + MAX_CONSUMERS + " consumers");
        }
        checkSupported(queueName, method.arguments());
        connection.quotas().checkSession();
        AmqpQueue queue = connection.services().queues().get(connection.caller().qualify(queueName), connection.id());
        QueueWorker worker = connection.services().queues().join(queue, method.exclusive(), connection.loop(), this);
        AmqpConsumer subscription = new AmqpConsumer(
                tag,
                worker,
                !method.noAck(),
                prefetch,
                ackWindow(),
                connection.quotas().unacked());
        if (common > 0) {
            subscription.count();
        }
        byTag.put(tag, subscription);
        byWorker.put(worker, subscription);
        messages.begin(subscription);
        if (queue.isAutoDelete()) {
            autoDeleting.removeIf(CompletableFuture::isDone);
            autoDeleting.add(worker.left());
        }
        if (!method.noWait()) {
            connection.send(channel, ServerMethod.consumeOk(tag));
        }
        subscription.begin();
        fill(subscription);
    }

    private static void checkSupported(String queue, Map<String, @Nullable Object> arguments) {
        if (queue.equals(DIRECT_REPLY_TO)) {
            throw AmqpException.unsupported(
                    "direct reply-to (" + DIRECT_REPLY_TO + ")", "declare a reply queue, and set reply_to to its name");
        }
        if (arguments.containsKey(STREAM_OFFSET)) {
            throw AmqpException.unsupported("reading a stream (" + STREAM_OFFSET + ")", "omit the argument");
        }
        if (!(arguments.getOrDefault(PRIORITY, 0) instanceof Number priority)) {
            throw AmqpException.preconditionFailed("invalid arg '" + PRIORITY + "': must be a number");
        }
        if (priority.doubleValue() != 0) {
            throw AmqpException.unsupported("consumer priority (" + PRIORITY + ")", "omit the argument, or pass 0");
        }
    }

    /** Stops a consumer. The reply follows its last message; what the client has not acked stays with the channel. */
    void cancel(ClientMethod.Cancel method) {
        AmqpConsumer subscription = byTag.get(method.tag());
        if (subscription == null) {
            if (!method.noWait()) {
                connection.send(channel, ServerMethod.cancelOk(method.tag()));
            }
            return;
        }
        if (method.noWait()) {
            subscription.quiet();
        }
        cancelled.add(subscription);
        connection.hold();
        subscription.worker().drain();
    }

    @Override
    public void drained(QueueWorker worker) {
        AmqpConsumer subscription = byWorker.get(worker);
        if (subscription != null && cancelled.remove(subscription)) {
            connection.await(channel, 0, worker.queue().name(), finish(subscription), done -> {
                if (!subscription.isQuiet() && !isEnded) {
                    connection.send(channel, ServerMethod.cancelOk(subscription.tag()));
                }
            });
            connection.release();
        } else if (subscription != null) {
            subscription.begin();
            fill(subscription); // from now on it has credit for what fits
        }
    }

    /**
     * Ends a consumer. What the client has not acked stays with the channel.
     *
     * @return completes when an auto-delete queue without other consumers is deleted
     */
    private CompletableFuture<?> finish(AmqpConsumer subscription) {
        CompletableFuture<?> deleted = forget(subscription);
        giveBackWaiting(subscription);
        messages.cancel(subscription);
        return deleted;
    }

    private CompletableFuture<?> forget(AmqpConsumer subscription) {
        byTag.remove(subscription.tag());
        byWorker.remove(subscription.worker());
        return connection.services().queues().left(subscription.worker().queue());
    }

    @Override
    public void ended(QueueWorker worker) {
        AmqpConsumer subscription = byWorker.get(worker);
        if (subscription == null) {
            return;
        }
        if (cancelled.contains(subscription)) {
            drained(worker);
            return;
        }
        var unused = finish(subscription);
        if (connection.handshake().takesCancels()) {
            connection.send(channel, ServerMethod.cancel(subscription.tag()));
        }
    }

    @Override
    public void settled(int count) {
        outstanding.done(count);
    }

    @Override
    public void acksSecured(QueueWorker worker, int count) {
        messages.acksSecured(worker, count);
    }

    @Override
    public void ackedLate() {
        connection.lateAcks().increment();
    }

    @Override
    public void delivered(QueueWorker worker, List<Arrived> arrived) {
        AmqpConsumer subscription = byWorker.get(worker);
        if (subscription == null || isEnded) {
            messages.release(Arrived.unsent(arrived));
            return;
        }
        ReadAhead<Arrived> ahead = subscription.ahead();
        if (ahead == null) {
            send(subscription, arrived);
        } else {
            ahead.arrived(arrived);
            fill(subscription);
        }
    }

    private void fill(AmqpConsumer subscription) {
        fill(subscription, room());
    }

    /**
     * Sends a consumer with a prefetch what it has room for, and asks the queue for more.
     *
     * @param room what the channel's common limit allows
     * @return the room that is left
     */
    private int fill(AmqpConsumer subscription, int room) {
        ReadAhead<Arrived> ahead = subscription.ahead();
        if (ahead == null || isEnded || subscription.isOver()) {
            return room;
        }
        List<Arrived> next = ahead.next(nanos(), room);
        int left = room - next.size();
        if (!next.isEmpty()) {
            send(subscription, next);
        }
        if (ahead.isLate(nanos())) {
            giveBackWaiting(subscription);
        }
        int wanted = cancelled.contains(subscription) ? 0 : ahead.wanted(left);
        if (wanted > 0) {
            subscription.worker().credit(wanted, 0);
        }
        if (ahead.isWaiting() && subscription.watch(true)) {
            var unused = connection
                    .loop()
                    .schedule(() -> look(subscription), ReadAhead.PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
        }
        return left;
    }

    private void look(AmqpConsumer subscription) {
        subscription.watch(false);
        fill(subscription);
    }

    private void giveBackWaiting(AmqpConsumer subscription) {
        ReadAhead<Arrived> ahead = subscription.ahead();
        if (ahead != null && ahead.isWaiting()) {
            messages.giveBack(subscription, ahead, List.of());
        }
    }

    private long nanos() {
        return connection.services().nanos().getAsLong();
    }

    private void send(AmqpConsumer subscription, List<Arrived> some) {
        for (Arrived one : some) {
            long tag = messages.add(subscription, one.held(), subscription.isAcked());
            Message message = one.message();
            AmqpFrameWriter frames = AmqpFrameWriter.content(
                    channel,
                    ServerMethod.deliver(
                            subscription.tag(), tag, one.isRedelivered(), message.exchange(), message.routingKey()),
                    message.properties(),
                    message.body(),
                    connection.handshake().frame());
            connection.outbox().deliver(frames, new Sent(subscription, one.held(), one.memory()));
        }
        connection.checkUnacked();
    }

    /** A delivery that waits for the socket. */
    private final class Sent implements Outbox.Listener {
        private final AmqpConsumer subscription;
        private final LeasedMessage held;
        private final Reservation memory;

        Sent(AmqpConsumer subscription, LeasedMessage held, Reservation memory) {
            this.subscription = subscription;
            this.held = held;
            this.memory = memory;
        }

        @Override
        public void done(boolean isWritten) {
            memory.close();
            if (!subscription.isAcked()) {
                messages.written(subscription, held, isWritten);
            }
            if (window.isPaused()) {
                // Only a lack of credit stops the small messages that another broker sends.
                subscription.withhold(1, held.bytes());
            } else if (isActive(subscription)) {
                subscription.written(1, held.bytes());
            }
        }
    }

    private boolean isActive(AmqpConsumer subscription) {
        return !isEnded && !cancelled.contains(subscription) && !subscription.isOver();
    }

    /** Gives the queues the credit that was withheld during a pause. */
    void resume() {
        byWorker.values().stream().filter(this::isActive).forEach(subscription -> subscription.written(0, 0));
    }

    /** Ends all consumers. Completes when the auto-delete queues that have no others are deleted. */
    CompletableFuture<Void> end() {
        List.copyOf(byWorker.values()).forEach(this::giveBackWaiting);
        isEnded = true;
        cancelled.clear();
        for (AmqpConsumer subscription : List.copyOf(byTag.values())) {
            var unused = forget(subscription);
        }
        return CompletableFuture.allOf(autoDeleting.toArray(CompletableFuture[]::new));
    }
}
