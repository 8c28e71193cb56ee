package io.millrace.amqp.server;

import io.millrace.amqp.consume.LeasedMessage;
import io.millrace.amqp.consume.QueueWorker;
import io.millrace.amqp.consume.QueueWorker.Arrived;
import io.millrace.amqp.state.Outstanding;
import io.millrace.amqp.state.ReadAhead;
import io.millrace.amqp.state.UnackedTags;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.ClientMethod;
import io.millrace.amqp.wire.ReplyCode;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The messages that a client has on a channel, until it acks them or gives them back. */
final class HeldMessages {
    private final EventLoop loop;
    private final Quotas.Shares quotas;
    private final Outstanding outstanding;
    private final LongSupplier nanos;
    private final Consumer<AmqpConsumer> onRoom;
    private final Consumer<List<LeasedMessage>> onAck = this::done;
    private final LeaseKeeper leases;
    private final UnackedTags<LeasedMessage> unacked = new UnackedTags<>();
    private final Map<QueueWorker, AmqpConsumer> subscriptions = new HashMap<>();

    /** Sessions that have lost their messages. The client may still settle these, which has no effect. */
    private final Set<QueueWorker> revoked = new HashSet<>();

    /** Messages without acks that wait for room in the socket. They are settled when they are written. */
    private final Set<LeasedMessage> unwritten = new HashSet<>();

    /** Acks that arrived since the last {@link #flush}. */
    private final Map<QueueWorker, List<LeasedMessage>> acked = new LinkedHashMap<>();

    /** Cancelled consumers without messages, whose sessions end once their last acks are passed on. */
    private final List<AmqpConsumer> finished = new ArrayList<>();

    /** What the client has settled since its last commit; null: the channel has no transactions. */
    private @Nullable List<Uncommitted> uncommitted;

    private boolean isFlushPlanned;

    /** @param how settles the messages at the commit */
    private record Uncommitted(Map<Long, LeasedMessage> messages, Consumer<List<LeasedMessage>> how) {}

    /** @param onRoom called when a consumer with a prefetch may have room for messages */
    HeldMessages(AmqpConnection connection, Outstanding outstanding, Consumer<AmqpConsumer> onRoom) {
        this.loop = connection.loop();
        this.quotas = connection.quotas();
        this.outstanding = outstanding;
        this.nanos = connection.services().nanos();
        this.onRoom = onRoom;
        this.leases = new LeaseKeeper(connection, this::all);
    }

    void begin(AmqpConsumer subscription) {
        subscriptions.put(subscription.worker(), subscription);
        quotas.changeSessions(1);
        leases.add(subscription);
    }

    /** Returns the delivery tag of a message that goes to the client. */
    long add(AmqpConsumer subscription, LeasedMessage message, boolean isAcked) {
        if (!isAcked) {
            subscription.write(1);
            unwritten.add(message);
            return unacked.skip();
        }
        subscription.hold(1);
        return unacked.add(message);
    }

    /** Settles a message that the client does not ack, after its write has ended. */
    void written(AmqpConsumer subscription, LeasedMessage message, boolean isWritten) {
        unwritten.remove(message);
        subscription.write(-1);
        if (isWritten) {
            ack(List.of(message));
        } else {
            release(List.of(message));
        }
        if (subscription.isFinished()) {
            finished.add(subscription);
        }
        if (!isFlushPlanned) {
            isFlushPlanned = true;
            loop.execute(
                    () -> { // with the other messages of the same write
                        isFlushPlanned = false;
                        flush();
                    });
        }
    }

    void ack(ClientMethod.Ack method) {
        settle(method.tag(), method.multiple(), onAck);
    }

    void nack(ClientMethod.Nack method) {
        settle(method.tag(), method.multiple(), method.requeue() ? this::returned : this::rejected);
    }

    private void settle(long tag, boolean multiple, Consumer<List<LeasedMessage>> how) {
        if (uncommitted == null) {
            how.accept(held(unacked.take(tag, multiple)));
        } else {
            Map<Long, LeasedMessage> taken = unacked.takeTagged(tag, multiple);
            if (!taken.isEmpty()) {
                uncommitted.add(new Uncommitted(taken, how));
            }
        }
    }

    void selectTransactions() {
        if (uncommitted == null) {
            uncommitted = new ArrayList<>();
        }
    }

    /** Settles what the client has settled in the transaction. */
    void commit() {
        takeUncommitted().forEach(one -> one.how().accept(held(one.messages().values())));
    }

    /** The client has the messages as before the transaction. */
    void rollback() {
        takeUncommitted().forEach(one -> unacked.restore(one.messages()));
    }

    private List<Uncommitted> takeUncommitted() {
        List<Uncommitted> transaction = uncommitted;
        if (transaction == null) {
            return List.of();
        }
        List<Uncommitted> all = List.copyOf(transaction);
        transaction.clear();
        return all;
    }

    void recover(ClientMethod.Recover method) {
        if (!method.requeue()) {
            throw new AmqpException(ReplyCode.NOT_IMPLEMENTED, "requeue=false");
        }
        returned(held(unacked.takeAll()));
    }

    private void rejected(List<LeasedMessage> some) {
        flush(); // in the order of the client's methods
        noted(some);
        outstanding.add(some.size());
        each(some, (worker, messages) -> {
            if (worker.queue().hasDeadLetters()) {
                worker.reject(messages);
            } else {
                worker.ack(messages, awaitsAcks(worker)); // the message is dropped
            }
        });
    }

    private void done(List<LeasedMessage> some) {
        noted(some);
        ack(some);
    }

    private void noted(List<LeasedMessage> some) {
        if (some.size() == 1) { // most clients ack each message by itself
            noted(some.get(0).worker(), 1);
        } else {
            each(some, (worker, messages) -> noted(worker, messages.size()));
        }
    }

    private void noted(QueueWorker worker, int count) {
        AmqpConsumer subscription = forget(worker, count);
        ReadAhead<Arrived> ahead = ahead(subscription);
        if (subscription != null && ahead != null) {
            ahead.acked(count, nanos.getAsLong());
            onRoom.accept(subscription); // within the ack window, without waiting until the log has the ack
        }
    }

    private void returned(List<LeasedMessage> some) {
        flush(); // in the order of the client's methods
        each(some, (worker, messages) -> {
            AmqpConsumer subscription = forget(worker, messages.size());
            ReadAhead<Arrived> ahead = ahead(subscription);
            if (subscription == null || ahead == null) {
                giveBack(messages);
            } else {
                ahead.returning(messages.size());
                giveBack(subscription, ahead, messages);
            }
        });
    }

    private static @Nullable ReadAhead<Arrived> ahead(@Nullable AmqpConsumer subscription) {
        return subscription == null ? null : subscription.ahead();
    }

    private @Nullable AmqpConsumer forget(QueueWorker worker, int count) {
        AmqpConsumer subscription = subscriptions.get(worker);
        if (subscription != null) {
            subscription.hold(-count);
            if (subscription.isFinished()) {
                finished.add(subscription);
            }
        }
        return subscription;
    }

    /** Returns messages to the queue, with those that wait here: what is returned is the next to go. */
    void giveBack(AmqpConsumer subscription, ReadAhead<Arrived> ahead, List<LeasedMessage> messages) {
        List<LeasedMessage> unsent = Arrived.unsent(ahead.takeAll());
        outstanding.add(messages.size() + unsent.size());
        subscription.worker().giveBack(messages, unsent, count -> {
            ahead.returned(count);
            onRoom.accept(subscription);
        });
        subscription.written(0, unsent.stream().mapToLong(LeasedMessage::bytes).sum()); // returns their credit
    }

    /** Returns messages to their queues that the client has not got. */
    void release(Collection<LeasedMessage> messages) {
        outstanding.add(messages.size());
        each(messages, (worker, some) -> worker.giveBack(List.of(), some, count -> {}));
    }

    /** Gives the consumers the room that secured acks have freed. */
    void acksSecured(QueueWorker worker, int count) {
        AmqpConsumer subscription = subscriptions.get(worker);
        ReadAhead<Arrived> ahead = ahead(subscription);
        if (subscription != null && ahead != null) {
            ahead.secured(count);
            onRoom.accept(subscription);
        }
    }

    /** Adds up a figure of the channel's consumers, as far as their messages are counted. */
    int sum(ToIntFunction<ReadAhead<Arrived>> figure) {
        int sum = 0;
        for (AmqpConsumer subscription : subscriptions.values()) {
            ReadAhead<Arrived> ahead = subscription.ahead();
            sum += ahead == null ? 0 : figure.applyAsInt(ahead);
        }
        return sum;
    }

    /** Acks messages with the next {@link #flush}. */
    private void ack(Collection<LeasedMessage> messages) {
        outstanding.add(messages.size());
        for (LeasedMessage one : messages) {
            acked.computeIfAbsent(one.worker(), any -> new ArrayList<>()).add(one);
        }
    }

    /** Returns messages to their queues. */
    private void giveBack(Collection<LeasedMessage> messages) {
        outstanding.add(messages.size());
        each(messages, (worker, some) -> worker.giveBack(some, List.of(), count -> {}));
    }

    private static void each(Collection<LeasedMessage> messages, BiConsumer<QueueWorker, List<LeasedMessage>> then) {
        Map<QueueWorker, List<LeasedMessage>> byWorker = new LinkedHashMap<>();
        messages.forEach(one ->
                byWorker.computeIfAbsent(one.worker(), any -> new ArrayList<>()).add(one));
        byWorker.forEach(then);
    }

    void flush() {
        if (!acked.isEmpty()) {
            Map<QueueWorker, List<LeasedMessage>> all = Map.copyOf(acked);
            acked.clear();
            all.forEach((worker, messages) -> worker.ack(messages, awaitsAcks(worker)));
        }
        if (!finished.isEmpty()) {
            finished.forEach(this::leave);
            finished.clear();
        }
    }

    private boolean awaitsAcks(QueueWorker worker) {
        ReadAhead<Arrived> ahead = ahead(subscriptions.get(worker));
        return ahead != null && ahead.awaitsAcks();
    }

    /** Returns the sessions that have messages, or can get some. */
    List<QueueWorker> workers() {
        return List.copyOf(subscriptions.keySet());
    }

    /** Returns the messages of a session to the queue, and ends it. */
    void revoke(QueueWorker worker) {
        flush();
        AmqpConsumer subscription = subscriptions.get(worker);
        if (subscription != null && revoked.add(worker)) {
            release(unacked.all().stream().filter(one -> one.worker() == worker).toList());
            abandon(subscription);
        }
    }

    /** Returns the messages without those that the client has lost. */
    private List<LeasedMessage> held(Collection<LeasedMessage> some) {
        return revoked.isEmpty()
                ? List.copyOf(some)
                : some.stream().filter(one -> !revoked.contains(one.worker())).toList();
    }

    /** Sends a subscription no further messages. Its session ends when its last message is settled. */
    void cancel(AmqpConsumer subscription) {
        subscription.cancel();
        if (subscription.isFinished()) {
            flush();
            leave(subscription);
        }
    }

    /** Cancels a subscription whose messages were given back. Only unwritten messages keep its session. */
    private void abandon(AmqpConsumer subscription) {
        subscription.holdNone();
        cancel(subscription);
        if (!subscription.isFinished()) {
            subscription.worker().drain();
        }
    }

    private void leave(AmqpConsumer subscription) {
        if (subscriptions.remove(subscription.worker()) != null) {
            quotas.changeSessions(-1);
            leases.remove(subscription);
            subscription.worker().leave();
        }
    }

    /** Returns all messages that need their leases. */
    private Stream<LeasedMessage> all() {
        List<LeasedMessage> unsettled = new ArrayList<>(unacked.all());
        if (uncommitted != null) {
            uncommitted.forEach(one -> unsettled.addAll(one.messages().values()));
        }
        return Stream.concat(held(unsettled).stream(), unwritten.stream());
    }

    /** Returns all messages to their queues, and ends all sessions. */
    void end() {
        flush();
        rollback();
        giveBack(held(unacked.takeAll()));
        List.copyOf(subscriptions.values()).forEach(this::abandon);
    }
}
