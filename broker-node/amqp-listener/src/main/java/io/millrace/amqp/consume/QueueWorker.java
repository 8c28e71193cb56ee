package io.millrace.amqp.consume;

import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.queue.Message;
import io.millrace.amqp.queue.QueueLeader;
import io.millrace.broker.leader.Retry;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.broker.queue.worker.DeliveryWindow;
import io.millrace.broker.queue.worker.Reservation;
import io.millrace.broker.queue.worker.Settled;
import io.millrace.broker.queue.worker.Settling;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.replication.state.queue.QueueChange.Kind;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A consumer's session with a queue. It extends the leases of the messages that the client has, and repeats a
 * settlement until it is stored, since AMQP clients do neither. Used on the connection's event loop.
 */
public final class QueueWorker {
    private static final int MAX_SETTLEMENTS = 1_000;

    /** The delays between this number of attempts add up to about a minute. */
    private static final int MAX_ATTEMPTS = 200;

    /** How long a worker that leaves waits for the leader to confirm that no delivery is on its way. */
    private static final int DRAIN_SECONDS = 5;

    private final AmqpQueue queue;
    private final QueueLeader queueLeader;
    private final EventLoop loop;
    private final Client client;
    private final WorkerSessionProxy session;
    private final Supplier<CompletableFuture<?>> onLeft;
    private final CompletableFuture<Boolean> left = new CompletableFuture<>();

    /** The number of requests to settle messages that have no answer yet, or are to be repeated. */
    private int unanswered;

    /** Acks that wait for the answers to earlier requests. Clients ack one by one, and one request carries all. */
    private final List<LeasedMessage> acked = new ArrayList<>();

    private boolean isLeaving;

    /** Ends the wait of a worker that leaves for its last deliveries; null: it does not wait. */
    private @Nullable Future<?> drainTimeout;

    /** Receives what the queue sends, on the connection's event loop. */
    public interface Client {
        /** Returns the memory for deliveries. Called on any thread. */
        DeliveryWindow window();

        void delivered(QueueWorker worker, List<Arrived> messages);

        /** No further message comes until there is new credit. */
        void drained(QueueWorker worker);

        /** The queue is gone. */
        void ended(QueueWorker worker);

        /** A number of settlements were answered. */
        void settled(int count);

        /** A crash of this broker does not lose these acks or rejects: they are answered, or another broker has them. */
        void acksSecured(QueueWorker worker, int count);

        /** An ack had no effect, since the lease of its message had ended. */
        void ackedLate();
    }

    /**
     * A message that was delivered.
     *
     * @param memory to be closed when the socket has taken the message, or it is not sent
     */
    public record Arrived(LeasedMessage held, Message message, Reservation memory) {
        /** Releases the memory of messages that are not sent, and returns what remains of them. */
        public static List<LeasedMessage> unsent(List<Arrived> messages) {
            messages.forEach(one -> one.memory().close());
            return messages.stream().map(Arrived::held).toList();
        }

        public boolean isRedelivered() {
            return held.attempt() > 1;
        }
    }

    /**
     * The result of an extension.
     *
     * @param isComplete whether the leader has decided about each lease
     * @param lost the messages whose leases had ended
     */
    public record Extension(boolean isComplete, Set<LeasedMessage> lost) {}

    /**
     * @param onLeft called when the session has ended; returns the end of the effects
     * @throws io.millrace.error.FaultException UNKNOWN_QUEUE, QUEUE_NOT_READY
     */
    public QueueWorker(
            AmqpQueue queue,
            QueueLeader queueLeader,
            EventLoop loop,
            Client client,
            Supplier<CompletableFuture<?>> onLeft) {
        this.onLeft = onLeft;
        this.queue = queue;
        this.queueLeader = queueLeader;
        this.loop = loop;
        this.client = client;
        this.session = new WorkerSessionProxy(queueLeader, loop, new Receiver());
    }

    public AmqpQueue queue() {
        return queue;
    }

    /** Returns the length of the queue's leases. */
    public Duration lease() {
        return Duration.ofMillis(queue.entry().settings().leaseMillis());
    }

    /** Whether the queue is gone, or the worker has left it. */
    public boolean isOver() {
        return session.isOver();
    }

    private final class Receiver implements WorkerSessionProxy.Receiver {
        @Override
        public DeliveryWindow window() {
            return client.window();
        }

        @Override
        public void delivered(List<Delivery> deliveries) {
            List<Arrived> all = new ArrayList<>(deliveries.size());
            for (Delivery delivery : deliveries) {
                all.add(arrived(delivery));
            }
            client.delivered(QueueWorker.this, all);
        }

        private Arrived arrived(Delivery delivery) {
            Message message = Message.of(delivery.record(), queue.name());
            return new Arrived(
                    new LeasedMessage(
                            QueueWorker.this,
                            delivery.partition(),
                            delivery.record().offset(),
                            delivery.attempt(),
                            Delivery.sizeOf(delivery.record())),
                    queue.declared().isQuorum() && delivery.failures() > 0
                            ? message.returned(delivery.failures())
                            : message,
                    delivery.memory());
        }

        @Override
        public void drained() {
            if (isLeaving) {
                stopWaiting();
            } else {
                client.drained(QueueWorker.this);
            }
        }

        @Override
        public void ended() {
            client.ended(QueueWorker.this);
        }
    }

    public void credit(int messages, long bytes) {
        session.credit(messages, bytes);
    }

    public void drain() {
        session.drain();
    }

    /**
     * Ends the session once all settlements are answered, and no delivery is on its way. Messages that the client has
     * must be given back before.
     */
    public void leave() {
        sendAcks();
        isLeaving = true;
        if (!session.isOver()) {
            drainTimeout = loop.schedule(this::stopWaiting, DRAIN_SECONDS, TimeUnit.SECONDS);
            session.drain(); // else the queue would deliver what the client gives back to the same worker
        }
        leaveIfDone();
    }

    /** Completes, on any thread, when the session has ended after {@link #leave}, and that has had its effects. */
    public CompletableFuture<?> left() {
        return left;
    }

    private void stopWaiting() {
        if (drainTimeout != null) {
            drainTimeout.cancel(false);
            drainTimeout = null;
        }
        leaveIfDone();
    }

    private void leaveIfDone() {
        if (isLeaving && unanswered == 0 && drainTimeout == null) {
            isLeaving = false;
            session.left();
            var unused = onLeft.get().whenComplete((done, failure) -> left.complete(true));
        }
    }

    /** @param isUrgent the consumer waits until the acks are secured, so they do not wait for earlier requests */
    public void ack(Collection<LeasedMessage> messages, boolean isUrgent) {
        acked.addAll(messages);
        if (isUrgent && acked.size() <= MAX_SETTLEMENTS) {
            sendAcksForReceipt();
        } else if (isUrgent || unanswered == 0) {
            sendAcks();
        }
    }

    private void sendAcks() {
        if (acked.isEmpty()) {
            return;
        }
        List<LeasedMessage> all = List.copyOf(acked);
        acked.clear();
        settle(runs(all), count -> client.acksSecured(this, count));
    }

    /** Sends the acks in one request. They are secured by its receipt, or else by its answer. */
    private void sendAcksForReceipt() {
        List<Settling> wanted = runs(acked);
        IntConsumer secured = new PendingAcks(acked.size());
        acked.clear();
        unanswered++;
        session.settle(
                wanted,
                () -> session.execute(() -> secured.accept(Integer.MAX_VALUE)),
                results -> session.execute(() -> answered(wanted, results, secured, null)));
    }

    /** Reports each ack of a request as secured once. */
    private final class PendingAcks implements IntConsumer {
        private int left;

        PendingAcks(int count) {
            this.left = count;
        }

        @Override
        public void accept(int count) {
            int secured = Math.min(left, count);
            left -= secured;
            if (secured > 0) {
                client.acksSecured(QueueWorker.this, secured);
            }
        }
    }

    /** Ends the delivery of messages that the client rejects, and that have a dead-letter exchange. */
    public void reject(Collection<LeasedMessage> messages) {
        sendAcks(); // in the order of the client's methods
        settle(each(messages, Kind.REJECT), count -> client.acksSecured(this, count));
    }

    /**
     * Gives messages back to the queue, at their old places. One log entry has them all: otherwise a later message could
     * overtake an earlier one.
     *
     * @param messages of the client
     * @param unsent messages that the client has not got: for them this is never a failed delivery
     * @param returned called with the number of messages that are back
     */
    public void giveBack(Collection<LeasedMessage> messages, Collection<LeasedMessage> unsent, IntConsumer returned) {
        sendAcks(); // in the order of the client's methods
        List<Settling> all = new ArrayList<>(each(unsent, Kind.RELEASE));
        all.addAll(each(messages, queue.countsReturns() ? Kind.RETRY : Kind.RELEASE));
        settle(all, returned);
    }

    /**
     * Extends the leases of messages that the client has.
     *
     * @param then called on the event loop; never, if there are no messages or the leader does not answer
     */
    public void extend(List<LeasedMessage> messages, Consumer<Extension> then) {
        new ExtensionRequests(messages, then).send();
    }

    /** Collects the answers to the requests of one extension. */
    private final class ExtensionRequests {
        private final List<LeasedMessage> messages;
        private final Consumer<Extension> then;
        private final Set<LeasedMessage> lost = new HashSet<>();
        private int answered;
        private boolean isComplete = true;

        ExtensionRequests(List<LeasedMessage> messages, Consumer<Extension> then) {
            this.messages = messages;
            this.then = then;
        }

        void send() {
            for (int from = 0; from < messages.size(); from += MAX_SETTLEMENTS) {
                List<LeasedMessage> some = messages.subList(from, Math.min(messages.size(), from + MAX_SETTLEMENTS));
                session.settle(
                        each(some, Kind.EXTEND), null, results -> session.execute(() -> answered(some, results)));
            }
        }

        private void answered(List<LeasedMessage> some, List<Settled> results) {
            for (int i = 0; i < some.size(); i++) {
                Fault fault = results.get(i).fault();
                if (fault != null && fault.code() == ErrorCode.LEASE_EXPIRED) {
                    lost.add(some.get(i));
                } else if (fault != null) {
                    isComplete = false;
                }
            }
            answered += some.size();
            if (answered == messages.size()) {
                then.accept(new Extension(isComplete, lost));
            }
        }
    }

    private static List<Settling> each(Collection<LeasedMessage> messages, Kind kind) {
        return messages.stream()
                .map(one -> Settling.of(kind, one.partition(), one.offset(), one.attempt(), 0))
                .toList();
    }

    /** Joins acks of adjacent messages. Only first deliveries can be acked as a range. */
    private static List<Settling> runs(Collection<LeasedMessage> messages) {
        List<LeasedMessage> sorted = new ArrayList<>(messages);
        sorted.sort(Comparator.comparingInt(LeasedMessage::partition).thenComparingLong(LeasedMessage::offset));
        List<Settling> runs = new ArrayList<>();
        for (LeasedMessage one : sorted) {
            Settling last = runs.isEmpty() ? null : runs.get(runs.size() - 1);
            boolean isNext = last != null
                    && last.partition() == one.partition()
                    && last.to() == one.offset()
                    && last.attempt() == 1
                    && one.attempt() == 1
                    && last.to() - last.offset() < Settling.MOST;
            if (last != null && isNext) {
                runs.set(runs.size() - 1, ack(last, last.offset(), last.to() + 1));
            } else {
                runs.add(Settling.of(Kind.ACK, one.partition(), one.offset(), one.attempt(), 0));
            }
        }
        return runs;
    }

    private static Settling ack(Settling like, long from, long to) {
        return new Settling(Kind.ACK, like.partition(), from, to, like.attempt(), 0, "");
    }

    private void settle(List<Settling> wanted, IntConsumer done) {
        for (int from = 0; from < wanted.size(); from += MAX_SETTLEMENTS) {
            settle(wanted.subList(from, Math.min(wanted.size(), from + MAX_SETTLEMENTS)), done, null);
        }
    }

    /** @param earlier the backoff after earlier attempts; null: this is the first one */
    private void settle(List<Settling> wanted, IntConsumer done, @Nullable Retry earlier) {
        unanswered++;
        session.settle(wanted, null, results -> session.execute(() -> answered(wanted, results, done, earlier)));
    }

    private void answered(List<Settling> wanted, List<Settled> results, IntConsumer done, @Nullable Retry earlier) {
        boolean mayRetry = earlier == null || earlier.count() + 1 < MAX_ATTEMPTS;
        List<Settling> again = new ArrayList<>();
        List<Settling> split = new ArrayList<>();
        int count = 0;
        for (int i = 0; i < wanted.size(); i++) {
            Settling one = wanted.get(i);
            Fault fault = results.get(i).fault();
            if (fault != null && fault.code().retry() != ErrorCode.Retry.NEVER && mayRetry) {
                again.add(one);
            } else if (fault != null && one.isRun()) {
                // One lease of the range has ended: the others are still valid.
                for (long offset = one.offset(); offset < one.to(); offset++) {
                    split.add(ack(one, offset, offset + 1));
                }
            } else {
                // A late settlement has no reply in AMQP: another client has the message.
                count += (int) (one.to() - one.offset());
                if (fault != null && fault.code() == ErrorCode.LEASE_EXPIRED && one.kind() == Kind.ACK) {
                    client.ackedLate();
                }
            }
        }
        if (count > 0) {
            done.accept(count);
            client.settled(count);
        }
        settle(split, done);
        if (!again.isEmpty()) {
            unanswered++;
            Retry retry = earlier == null ? queueLeader.retry() : earlier;
            retry.schedule(loop, () -> {
                unanswered--;
                settle(again, done, retry);
            });
        }
        unanswered--;
        sendAcks();
        leaveIfDone();
    }
}
